package io.escrowmq.spring;

import io.escrowmq.outbox.OutboxTable;
import java.time.Duration;
import java.util.Optional;

/**
 * The settings for sending an application's messages.
 *
 * @param group identifies this application to the server; all its instances, and no other
 *     application, use the same name. If empty, the name is derived from the database, so that two
 *     unnamed applications never answer each other's check-backs
 * @param transactions how a message joins a transaction
 * @param commitTimeout how long a committing transaction waits, while holding its locks, for an
 *     unresponsive server before it rolls back
 * @param compressBatches whether the bodies in a record batch are compressed with zlib
 * @param relay false if this process leaves the rows of {@code escrow_outbox} to other processes
 * @param withoutTransaction what a send does on a thread that has no transaction
 * @param keepSent how long the relay keeps sent messages, to send them again if a broker loses
 *     them. If empty, {@link #DEFAULT_KEEP_SENT} applies in the mode {@link TransactionMode#OUTBOX}
 */
public record OutboxSettings(
    Optional<String> group,
    TransactionMode transactions,
    Duration commitTimeout,
    boolean compressBatches,
    boolean relay,
    WithoutTransaction withoutTransaction,
    Optional<Duration> keepSent) {

  /**
   * What a send does on a thread that has no transaction, such as a worker of a parallel stream.
   * Calls that wait for a reply or for the end of a saga are always {@link #DIRECT}.
   */
  public enum WithoutTransaction {
    /** The message goes to a broker at once. */
    DIRECT,
    /** The message is a row of {@code escrow_outbox}, unless the call returns a receipt. */
    OUTBOX,
    /** The send throws an {@link IllegalStateException}. */
    REFUSE;

    /** Returns the default of an application. */
    public static WithoutTransaction defaultValue(boolean hasDatabase) {
      return hasDatabase ? REFUSE : DIRECT;
    }
  }

  /** The default commit timeout, which is longer than a server restart or a failover takes. */
  public static final Duration DEFAULT_COMMIT_TIMEOUT = Duration.ofSeconds(8);

  /** The default time for which the relay keeps sent messages. */
  public static final Duration DEFAULT_KEEP_SENT = Duration.ofHours(24);

  public OutboxSettings {
    if (commitTimeout.isNegative() || commitTimeout.isZero()) {
      throw new IllegalArgumentException(
          "the commit timeout must be positive, not " + commitTimeout);
    }
    if (withoutTransaction == WithoutTransaction.OUTBOX && transactions != TransactionMode.OUTBOX) {
      throw new SetupException(
          "escrowmq.client.send.without-transaction=outbox needs the mode outbox",
          "Set escrowmq.client.transactions=outbox, or choose direct or refuse.");
    }
    keepSent.ifPresent(time -> checkKeepSent(time, transactions));
  }

  private static void checkKeepSent(Duration time, TransactionMode transactions) {
    if (transactions != TransactionMode.OUTBOX) {
      throw new SetupException(
          "escrowmq.client.recovery.keep-sent needs the mode outbox",
          "Set escrowmq.client.transactions=outbox, or remove the setting.");
    }
    try {
      OutboxTable.create().keepingSent(time);
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "escrowmq.client.recovery.keep-sent is invalid: " + e.getMessage(),
          "Specify a time with its unit, such as 24h, or remove the setting.");
    }
  }

  /**
   * Returns the default settings. With a database, they refuse a send without a transaction.
   *
   * @param group see {@link #group()}
   */
  public static OutboxSettings defaults(String group, TransactionMode mode, boolean hasDatabase) {
    return new OutboxSettings(
        Optional.of(group),
        mode,
        DEFAULT_COMMIT_TIMEOUT,
        false,
        true,
        WithoutTransaction.defaultValue(hasDatabase),
        Optional.empty());
  }
}
