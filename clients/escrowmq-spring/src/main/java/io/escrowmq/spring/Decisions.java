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
 * Tells the server how transactions ended. The thread of a transaction waits for that, but not
 * long: the server asks if it hears nothing. Thread-safe.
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

  /** Removes what the journal has about transactions that nobody will ask about. */
  @FunctionalInterface
  interface Cleaner {
    void forget(List<String> keys) throws SQLException;
  }

  Decisions(Cleaner cleaner) {
    this.cleaner = cleaner;
  }

  /** Cleans now and then, as long as the client runs. */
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

  /** What to do when the transaction has ended. The client logs decisions that fail. */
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
              "The messages of transaction {} become visible when the server answers or asks",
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

  /** Rows may go when the server has confirmed, and no question can be on its way any more. */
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
      log.warn("{} rows of the journal escrow_tx are no longer needed and stay", keys.size(), e);
    }
  }
}
