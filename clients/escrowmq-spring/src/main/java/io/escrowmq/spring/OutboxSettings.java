package io.escrowmq.spring;

import java.time.Duration;
import java.util.Optional;

/**
 * How an application's messages leave.
 *
 * @param group names this application to the server; all its instances have the same one, and no
 *     other application. Empty if nobody named it: then its database does, so that two applications
 *     without a name never answer for each other's transactions
 * @param transactions how a message becomes a part of a transaction
 * @param commitPatience how long a transaction that commits waits, with its locks, for a server
 *     that does not answer; then it rolls back
 */
public record OutboxSettings(
    Optional<String> group, TransactionMode transactions, Duration commitPatience) {

  /** Longer than a server needs to start again, or others to take over. */
  public static final Duration COMMIT_PATIENCE = Duration.ofSeconds(8);

  public OutboxSettings {
    if (commitPatience.isNegative() || commitPatience.isZero()) {
      throw new IllegalArgumentException("patience must be more than 0, not " + commitPatience);
    }
  }
}
