package io.escrowmq.spi.protocol.outbox;

import java.util.List;

/**
 * A relay's comparison of its database with a broker's store.
 *
 * @param sequence the sequence that the relay expects the source to have
 * @param origin the table's first source, which is the same at all brokers and after a restore
 * @param keepSentMs the time for which the relay keeps sent batches; 0 if it keeps none
 * @param batches batches that the broker has acknowledged, and may have lost since
 * @param losses the results of earlier comparisons; several losses of the sender are newest first
 */
public record OutboxReconciliation(
    long sequence, String origin, long keepSentMs, List<SentBatch> batches, List<Loss> losses) {

  /** The maximum number of batches. */
  public static final int MAX_BATCHES = 1_000;

  /** The maximum number of losses. */
  public static final int MAX_LOSSES = 8;

  /**
   * Names a batch.
   *
   * @param fingerprint 1 plus the CRC-32C of the batch's identity; 0 for any identity
   */
  public record SentBatch(String source, long sequence, long fingerprint) {}

  /**
   * A period whose batches one end has lost. Times are milliseconds since the epoch, or 0 if
   * unknown.
   *
   * @param sequence that of the source's last surviving batch
   * @param messages the number of messages that the relay sends again
   */
  public record Loss(
      Kind kind, String source, long sequence, long fromMs, long toMs, long messages) {}

  /** The end that has lost batches. */
  public enum Kind {
    /** The broker, and the relay sends the batches again. */
    BROKER_REPLAYED,
    /** The broker, and the relay has not kept the batches. */
    BROKER_NOT_KEPT,
    /** The sender's database, unless that database is a copy. */
    SENDER,
    /** The broker and the sender's database. */
    BOTH
  }
}
