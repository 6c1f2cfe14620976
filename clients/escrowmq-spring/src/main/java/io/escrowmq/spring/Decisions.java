package io.escrowmq.spring;

import io.escrowmq.light.Transaction;
import io.escrowmq.light.Wire;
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
 * Reports the outcome of transactions to the server. The transaction's thread waits only briefly for a commit to be confirmed, because the server sends a check-back if no decision arrives. Thread-safe.
 */
final class Decisions {

  private static final Logger log = LoggerFactory.getLogger(Decisions.class);

  private static final long PATIENCE_MS = 1_000;
  private static final Duration KEPT = Duration.ofMinutes(10);
  private static final Duration CLEANING = Duration.ofMinutes(1);
  private static final int FORGOTTEN_AT_ONCE = 1_000;
  private static final Future<?> HEARD = CompletableFuture.completedFuture(true);

  private final Cleaner cleaner;
  private final Queue<Told> told = new ConcurrentLinkedQueue<>();

  private record Told(String key, long sinceNanos, Future<?> answer) {}

  /**
   * Deletes the journal rows of transactions for which no check-back can arrive any more.
   */
  @FunctionalInterface
  interface Cleaner {
    void forget(List<String> keys) throws SQLException;
  }

  Decisions(Cleaner cleaner) {
    this.cleaner = cleaner;
  }

  /**
   * Cleans the journal periodically, as long as the client runs.
   */
  void keepClean(Wire client) {
    client.later(
        CLEANING,
        () ->
            Threads.start(
                "journal",
                () -> {
                  try {
                    clean(System.nanoTime());
                  } finally {
                    keepClean(client);
                  }
                }));
  }

  /**
   * Returns the actions that send the decision once the transaction has ended. The client logs decisions that fail.
   */
  CommitPath.Held about(Transaction transaction) {
    return new CommitPath.Held() {
      @Override
      public void committed() {
        Future<?> answer = transaction.commitAsync();
        told.add(
            new Told(
                transaction.key(),
                System.nanoTime(),
                succeeds(answer, PATIENCE_MS) ? HEARD : answer));
        if (!answer.isDone()) {
          log.info(
              "The messages of transaction {} become visible when the server confirms the" + " commit or checks back",
              transaction.key());
        }
      }

      @Override
      public void rolledBack() {
        Future<?> unused = transaction.rollbackAsync();
      }
    };
  }

  private static boolean succeeds(Future<?> answer, long patienceMs) {
    try {
      answer.get(patienceMs, TimeUnit.MILLISECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (TimeoutException | ExecutionException unconfirmed) {
      return false;
    }
  }

  /**
   * A row may be deleted once the server has confirmed the commit and no check-back can still be in flight.
   */
  private void clean(long nowNanos) {
    List<String> keys = new ArrayList<>();
    for (Told first = told.peek();
        first != null && nowNanos - first.sinceNanos() > KEPT.toNanos();
        first = told.peek()) {
      told.remove();
      if (succeeds(first.answer(), 0)) {
        keys.add(first.key());
      }
      if (keys.size() == FORGOTTEN_AT_ONCE) {
        forget(keys);
        keys.clear();
      }
    }
    if (!keys.isEmpty()) {
      forget(keys);
    }
  }

  private void forget(List<String> keys) {
    try {
      cleaner.forget(keys);
    } catch (SQLException e) {
      log.warn("{} obsolete rows of the journal escrow_tx could not be deleted", keys.size(), e);
    }
  }
}
