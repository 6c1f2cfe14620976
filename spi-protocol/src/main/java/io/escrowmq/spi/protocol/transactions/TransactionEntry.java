package io.escrowmq.spi.protocol.transactions;

import java.util.Optional;

/**
 * The summary of a transaction. Values that the store no longer has are empty or -1.
 *
 * @param handle 32 hexadecimal digits
 * @param key the message's unique key
 * @param queue the message's destination queue, as {@code topic-number}
 * @param heldAtMs when the half message arrived, in milliseconds since the epoch
 * @param attempts the number of check-backs that reached a producer
 * @param deliverAtMs the earliest delivery time after a commit, in milliseconds since the epoch; 0
 *     for immediate delivery
 * @param open present while undecided
 * @param decided present once decided
 */
public record TransactionEntry(
    String handle,
    State state,
    String producerGroup,
    String key,
    String queue,
    long heldAtMs,
    int attempts,
    long deliverAtMs,
    Optional<Open> open,
    Optional<Decided> decided) {

  /**
   * Returns the message's destination topic, or an empty string if the topic is no longer known.
   */
  public String topic() {
    int end = queue.lastIndexOf('-');
    return end < 0 ? "" : queue.substring(0, end);
  }

  /** The state of a transaction. */
  public enum State {
    HELD,
    PARKED,
    COMMITTED,
    ROLLED_BACK
  }

  /** How a transaction ends. */
  public enum Decision {
    COMMIT,
    ROLLBACK
  }

  /**
   * The check-back state of an undecided transaction.
   *
   * @param sender the client id of the instance that sent the half message
   * @param nextCheckAtMs when the next check-back is due; -1 if none is scheduled
   * @param lastAsked the client id of the instance that received the last check-back; empty if none
   * @param lastAskedAtMs the time of the last check-back; 0 if none
   * @param parked the reason why the transaction is parked; empty if it is not
   */
  public record Open(
      String sender, long nextCheckAtMs, String lastAsked, long lastAskedAtMs, String parked) {}

  /**
   * The details of a decision.
   *
   * @param by the source of the decision, for example {@code PRODUCER} or {@code OPERATOR}
   * @param identity the client id, user or rule
   * @param queueOffset the offset of the visible message; -1 if there is none or the offset is no
   *     longer known
   */
  public record Decided(
      Decision decision, String by, String identity, String reason, long atMs, long queueOffset) {}
}
