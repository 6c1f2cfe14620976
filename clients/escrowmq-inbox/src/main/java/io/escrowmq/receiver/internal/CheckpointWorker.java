package io.escrowmq.receiver.internal;

import io.escrowmq.inbox.checkpoint.CheckpointSession;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.tables.SqlErrors;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the checkpoints of one session on its own thread, so that no broker delays another.
 * Thread-safe.
 */
final class CheckpointWorker {

  private static final Logger log = LoggerFactory.getLogger(CheckpointWorker.class);
  private static final long INTERVAL_MS = 1_000;
  private static final long WAITING_INTERVAL_MS = 200;

  private final String name;
  private final CheckpointSession session;
  private final Semaphore wakeUps = new Semaphore(0);
  private final AtomicReference<CompletableFuture<Boolean>> next =
      new AtomicReference<>(new CompletableFuture<>());
  private volatile boolean closed;
  private volatile Optional<String> problem = Optional.empty();
  private String loggedCause = "";

  private CheckpointWorker(String name, CheckpointSession session) {
    this.name = name;
    this.session = session;
  }

  /**
   * Starts the thread.
   *
   * @param onResult called after each checkpoint
   */
  static CheckpointWorker start(String name, CheckpointSession session, Runnable onResult) {
    CheckpointWorker worker = new CheckpointWorker(name, session);
    DaemonThreads.start("checkpoint", () -> worker.run(onResult));
    return worker;
  }

  CheckpointSession session() {
    return session;
  }

  Optional<String> problem() {
    return problem;
  }

  CompletableFuture<Boolean> next(boolean urgent) {
    CompletableFuture<Boolean> result = Objects.requireNonNull(next.get());
    if (urgent) {
      wakeUps.release();
    }
    return result;
  }

  private void run(Runnable onResult) {
    try {
      while (!closed && session.isValid()) {
        wakeUps.drainPermits();
        CompletableFuture<Boolean> waiting = next.getAndSet(new CompletableFuture<>());
        boolean accepted = checkpoint();
        waiting.complete(accepted);
        onResult.run();
        if (session.isValid() && !closed) {
          boolean unused =
              wakeUps.tryAcquire(
                  accepted || problem.isPresent() ? INTERVAL_MS : WAITING_INTERVAL_MS,
                  TimeUnit.MILLISECONDS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      next(false).complete(false);
    }
  }

  private boolean checkpoint() {
    boolean accepted = false;
    Optional<String> failure;
    try {
      accepted = session.checkpoint();
      failure = session.failedTenant();
    } catch (SQLException e) {
      failure =
          Optional.of(
              SqlErrors.isMissingTable(e)
                  ? e.getMessage() + ". " + CheckpointSupervisor.CREATE_TABLE
                  : describe(e));
    } catch (RuntimeException e) { // includes a failure of the application's list of tenants
      failure = Optional.of(String.valueOf(e.getMessage()));
    }
    // The message of one cause can vary in durations and counts.
    String cause = failure.orElse("").replaceAll("\\d", "");
    if (failure.isPresent() && !cause.equals(loggedCause) && !closed) {
      log.warn("The checkpoints of {} fail, and are retried: {}", name, failure.get());
    }
    loggedCause = cause;
    problem = failure.map(it -> "the checkpoints of " + name + " fail: " + it);
    return accepted;
  }

  /** A pool reports only its timeout, and has the database's error as the cause. */
  private static String describe(SQLException failure) {
    return failure.getCause() instanceof SQLException cause
        ? failure + ": " + cause.getMessage()
        : failure.toString();
  }

  void close() {
    closed = true;
    wakeUps.release();
  }
}
