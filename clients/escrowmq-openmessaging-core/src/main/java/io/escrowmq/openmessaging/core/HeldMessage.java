package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import java.util.HexFormat;

/**
 * A half message, which the server holds until its transaction is decided. The decision is final: repeating it has no effect, and the opposite decision is rejected. Thread-safe.
 */
public final class HeldMessage {

  private final Connection connection;
  private final String group;
  private final QueueName queue;
  private final String id;
  private final Frame stored;

  HeldMessage(Connection connection, String group, QueueName queue, String id, Frame stored) {
    this.connection = connection;
    this.group = group;
    this.queue = queue;
    this.id = id;
    this.stored = stored;
  }

  /**
   * Returns the message id.
   */
  public String id() {
    return id;
  }

  /**
   * Makes the message visible.
   * @throws DriverException if the transaction was already rolled back, or the outcome of the request is unknown
   */
  public void commit() {
    decide(Codes.COMMIT, "committed");
  }

  /**
   * Discards the message.
   * @throws DriverException if the transaction was already committed, or the outcome of the request is unknown
   */
  public void rollback() {
    decide(Codes.ROLLBACK, "rolled back");
  }

  private void decide(int decision, String word) {
    String what = "transaction " + id + " is not " + word;
    try {
      connection.call(what, queue.broker(), request(decision));
    } catch (DriverException e) {
      boolean unknown = e.problem() == Problem.TIMED_OUT || e.problem() == Problem.UNAVAILABLE;
      throw new DriverException(
          Problem.TRANSACTION,
          unknown
              ? e.getMessage()
                  + ". Repeat the decision, which is safe, or leave it: the server asks the" + " check listener"
              : String.valueOf(e.getMessage()),
          e);
    }
  }

  private Request request(int decision) {
    // The offset id that the server assigned ends with the message's position in the store.
    String place = stored.field("msgId");
    return new Request(Codes.END_TRANSACTION)
        .with("topic", queue.topic())
        .with("producerGroup", group)
        .with("transactionId", stored.field("transactionId"))
        .with("msgId", id)
        .with("tranStateTableOffset", stored.field("queueOffset"))
        .with(
            "commitLogOffset",
            HexFormat.fromHexDigitsToLong(place, place.length() - 2 * Long.BYTES, place.length()))
        .with("commitOrRollback", decision);
  }
}
