package io.escrowmq.broker.recovery;

/**
 * A message that a person must reconcile.
 *
 * @param queue -1 if unknown
 * @param offset -1 if unknown
 * @param storedAtMs milliseconds since the epoch; 0 if unknown
 * @param contentHash any text that is equal for equal content
 */
public record UnresolvedMessage(
    String messageId,
    String topic,
    String keys,
    int queue,
    long offset,
    long storedAtMs,
    String contentHash,
    Reason reason) {

  /** The reason why a message needs a person. */
  public enum Reason {
    /** The broker has the message, but the sender's database has lost its transaction. */
    NO_TRANSACTION,
    /** The sender has sent the id again with other content. */
    CONTENT_DIFFERS,
    /** A saga step's database has lost a command that cannot run again. */
    SAGA_NOT_REPLAYED
  }

  UnresolvedMessage withReason(Reason changed) {
    return new UnresolvedMessage(
        messageId, topic, keys, queue, offset, storedAtMs, contentHash, changed);
  }
}
