package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;

/**
 * A relay's right to send the rows of one outbox table.
 *
 * @param source identifies the table: 1 to 127 letters, digits and the characters {@code _-.:}
 * @param epoch at least 1; a higher epoch fences the lower ones
 * @param holder identifies one run of one relay; 1 to 255 characters
 * @param user the relay's user; empty if authentication is disabled
 * @param brokerNameIndex the index of the addressed name, if the broker has several names. A relay
 *     treats each name as a broker, so each name has its own position
 */
@Internal
public record OutboxLease(
    String source, long epoch, String holder, String user, int brokerNameIndex) {

  /** Creates a lease as a protocol receives it. The broker adds the other components. */
  public OutboxLease(String source, long epoch, String holder) {
    this(source, epoch, holder, "", 0);
  }

  /** Returns this lease for an authenticated user. */
  public OutboxLease withUser(String name) {
    return new OutboxLease(source, epoch, holder, name, brokerNameIndex);
  }

  /** Returns this lease for one of a broker's names. */
  public OutboxLease withBrokerNameIndex(int index) {
    return new OutboxLease(source, epoch, holder, user, index);
  }
}
