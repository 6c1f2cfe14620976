package io.escrowmq.spring;

import io.escrowmq.light.Transaction;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.DaemonThreads;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the outcome of transactions to the server. The transaction's thread waits only briefly
 * for a commit to be confirmed, because the server sends a check-back if no decision arrives.
 * Thread-safe.
 */
final class DecisionReporter {

  private static final Logger log = LoggerFactory.getLogger(DecisionReporter.class);

  private static final long COMMIT_WAIT_MS = 1_000;
  private static final Duration JOURNAL_RETENTION = Duration.ofMinutes(10);
  private static final Duration CLEANUP_INTERVAL = Duration.ofMinutes(1);
  private static final int DELETE_BATCH_SIZE = 1_000;
  private static final Future<?> CONFIRMED = CompletableFuture.completedFuture(true);

  private final Cleaner cleaner;
  private final Queue<SentDecision> sent = new ConcurrentLinkedQueue<>();

  private record SentDecision(String key, long sinceNanos, Future<?> answer) {}

  /** Deletes the journal rows of transactions for which no check-back can arrive any more. */
  @FunctionalInterface
  interface Cleaner {
    void delete(List<String> keys) throws SQLException;
  }

  DecisionReporter(Cleaner cleaner) {
    this.cleaner = cleaner;
  }

  /** Cleans the journal periodically, as long as the client runs. */
  void scheduleCleanup(Wire client) {
    client.later(
        CLEANUP_INTERVAL,
        () ->
            DaemonThreads.start(
                "journal",
                () -> {
                  try {
                    clean(System.nanoTime());
                  } finally {
                    scheduleCleanup(client);
                  }
                }));
  }

  /**
   * Returns the actions that send the decision once the transaction has ended. The client logs
   * decisions that fail.
   */
  CommitPath.PendingMessages pendingFor(Transaction transaction) {
    return new CommitPath.PendingMessages() {
      @Override
      public void committed() {
        Future<?> answer = transaction.commitAsync();
        sent.add(
            new SentDecision(
                transaction.key(),
                System.nanoTime(),
                succeeds(answer, COMMIT_WAIT_MS) ? CONFIRMED : answer));
        if (!answer.isDone()) {
          log.info(
              "The messages of transaction {} become visible when the server confirms the"
                  + " commit or checks back",
              transaction.key());
        }
      }

      @Override
      public void rolledBack() {
        Future<?> unused = transaction.rollbackAsync();
      }
    };
  }

  private static boolean succeeds(Future<?> answer, long timeoutMs) {
    try {
      answer.get(timeoutMs, TimeUnit.MILLISECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (TimeoutException | ExecutionException unconfirmed) {
      return false;
    }
  }

  /**
   * Deletes journal rows. A row may be deleted once the server has confirmed the commit and no
   * check-back can still be in flight.
   */
  private void clean(long nowNanos) {
    List<String> keys = new ArrayList<>();
    for (SentDecision first = sent.peek();
        first != null && nowNanos - first.sinceNanos() > JOURNAL_RETENTION.toNanos();
        first = sent.peek()) {
      sent.remove();
      if (succeeds(first.answer(), 0)) {
        keys.add(first.key());
      }
      if (keys.size() == DELETE_BATCH_SIZE) {
        delete(keys);
        keys.clear();
      }
    }
    if (!keys.isEmpty()) {
      delete(keys);
    }
  }

  private void delete(List<String> keys) {
    try {
      cleaner.delete(keys);
    } catch (SQLException e) {
      log.warn("{} obsolete rows of the journal escrow_tx could not be deleted", keys.size(), e);
    }
  }
}
