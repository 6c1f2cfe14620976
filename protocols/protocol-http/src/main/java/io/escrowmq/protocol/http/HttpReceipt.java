package io.escrowmq.protocol.http;

import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;

/**
 * An opaque token that identifies one delivery of a message. The format is {@code 1}, the queue,
 * the offset, and the time and generation of the lease in hexadecimal, then the topic and the
 * broker, separated by dots.
 *
 * @param broker the broker that delivered the message
 */
record HttpReceipt(Delivery delivery, String broker) {

  private static final String VERSION = "1";
  private static final String DOT = ".";
  private static final int PARTS = 7;
  private static final int HEX = 16;

  String text() {
    return String.join(
        DOT,
        VERSION,
        Integer.toHexString(delivery.queue().queue()),
        Long.toHexString(delivery.offset()),
        Long.toHexString(delivery.popTimeMs()),
        Integer.toHexString(delivery.generation()),
        delivery.queue().topic(),
        broker);
  }

  /** Parses a receipt; empty if no server could have issued it. */
  static Optional<HttpReceipt> parse(String text) {
    // A topic name contains no dot, but a broker name might.
    String[] parts = text.split("\\.", PARTS);
    if (parts.length != PARTS || !parts[0].equals(VERSION)) {
      return Optional.empty();
    }
    try {
      HttpReceipt receipt =
          new HttpReceipt(
              new Delivery(
                  new QueueId(parts[5], Integer.parseInt(parts[1], HEX)),
                  Long.parseLong(parts[2], HEX),
                  Long.parseLong(parts[3], HEX),
                  Integer.parseInt(parts[4], HEX)),
              parts[6]);
      // Only the canonical form is accepted, because the number parsers also allow a sign, which no
      // server writes.
      return receipt.text().equals(text) ? Optional.of(receipt) : Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }
}
