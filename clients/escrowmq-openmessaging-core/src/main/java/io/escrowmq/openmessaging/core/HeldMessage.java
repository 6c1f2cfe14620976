package io.escrowmq.openmessaging.core;

import io.escrowmq.light.internal.Codes;
import io.escrowmq.light.internal.Frame;
import io.escrowmq.light.internal.QueueName;
import io.escrowmq.light.internal.Request;
import java.util.HexFormat;

/**
 * A message that the server keeps until its transaction is decided. There is one decision: saying
 * it again is harmless, and another one is refused. Thread-safe.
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

  /** The message's id. */
  public String id() {
    return id;
  }

  /**
   * Makes the message visible.
   *
   * @throws DriverException if the transaction was rolled back before, or nobody knows
   */
  public void commit() {
    decide(Codes.COMMIT, "committed");
  }

  /**
   * Drops the message.
   *
   * @throws DriverException if the transaction was committed before, or nobody knows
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
                  + ". Decide again, which is harmless, or leave it: the server asks the check"
                  + " listener"
              : String.valueOf(e.getMessage()),
          e);
    }
  }

  private Request request(int decision) {
    // Where the server put the message is the end of the id that it gave.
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
