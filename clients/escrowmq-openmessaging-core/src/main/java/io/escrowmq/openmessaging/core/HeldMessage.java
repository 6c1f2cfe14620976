package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.QueueName;
import java.util.HexFormat;

/**
 * A half message, which the server holds until its transaction is decided. The decision is final:
 * repeating it has no effect, and the opposite decision is rejected. Thread-safe.
 */
public final class HeldMessage {

  private final DriverConnection connection;
  private final String group;
  private final QueueName queue;
  private final String id;
  private final InboundFrame stored;

  HeldMessage(
      DriverConnection connection, String group, QueueName queue, String id, InboundFrame stored) {
    this.connection = connection;
    this.group = group;
    this.queue = queue;
    this.id = id;
    this.stored = stored;
  }

  /** Returns the message id. */
  public String id() {
    return id;
  }

  /**
   * Makes the message visible.
   *
   * @throws DriverException if the transaction was already rolled back, or the outcome of the
   *     request is unknown
   */
  public void commit() {
    decide(ProtocolCodes.COMMIT, "committed");
  }

  /**
   * Discards the message.
   *
   * @throws DriverException if the transaction was already committed, or the outcome of the request
   *     is unknown
   */
  public void rollback() {
    decide(ProtocolCodes.ROLLBACK, "rolled back");
  }

  private void decide(int decision, String decisionText) {
    String failureText = "transaction " + id + " could not be " + decisionText;
    try {
      connection.call(failureText, queue.broker(), request(decision));
    } catch (DriverException e) {
      boolean unknown =
          e.driverErrorCode() == DriverErrorCode.TIMED_OUT
              || e.driverErrorCode() == DriverErrorCode.UNAVAILABLE;
      throw new DriverException(
          DriverErrorCode.TRANSACTION,
          unknown
              ? e.getMessage()
                  + ". The outcome is unknown: repeat the decision, which is safe, or leave"
                  + " it to the server's check-back"
              : String.valueOf(e.getMessage()),
          e);
    }
  }

  private OutboundRequest request(int decision) {
    // The offset id that the server assigned ends with the message's position in the store.
    String offsetId = stored.field("msgId");
    return new OutboundRequest(ProtocolCodes.END_TRANSACTION)
        .with("topic", queue.topic())
        .with("producerGroup", group)
        .with("transactionId", stored.field("transactionId"))
        .with("msgId", id)
        .with("tranStateTableOffset", stored.field("queueOffset"))
        .with(
            "commitLogOffset",
            HexFormat.fromHexDigitsToLong(
                offsetId, offsetId.length() - 2 * Long.BYTES, offsetId.length()))
        .with("commitOrRollback", decision);
  }
}
