package io.escrowmq.benchmarks.transfer;

import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.ThrowingConsumer;
import io.escrowmq.benchmarks.transfer.HandWrittenTables.Row;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * One thread that sends the rows of an outbox in batches, and deletes them. The relay has no lease,
 * and delivers at least once. Thread-safe.
 */
final class HandWrittenRelay implements AutoCloseable {

  private static final int MAX_BATCH_ROWS = 500;

  private final HandWrittenTables tables;
  private final Duration pollInterval;
  private final ThrowingConsumer<List<byte[]>> broker;
  private final Semaphore commits = new Semaphore(0);
  private final Thread thread;
  private volatile boolean closed;
  private volatile @Nullable Exception failure;

  /**
   * Starts the thread.
   *
   * @param pollInterval the pause after a batch that is not full; with zero, each commit wakes the
   *     relay
   * @param broker returns when the broker has acknowledged all bodies
   */
  HandWrittenRelay(
      HandWrittenTables tables, Duration pollInterval, ThrowingConsumer<List<byte[]>> broker) {
    this.tables = tables;
    this.pollInterval = pollInterval;
    this.broker = broker;
    this.thread = Thread.ofPlatform().daemon().name("relay").start(this::run);
  }

  /** Reports a commit, and throws if the relay has failed. */
  void wake() {
    if (failure != null) {
      throw new IllegalStateException("the relay failed", failure);
    }
    commits.release();
  }

  /** Polls only after commits, so that an idle relay does not slow the rounds of other sides. */
  private void run() {
    try {
      while (!closed) {
        commits.drainPermits();
        if (sendBatch() < MAX_BATCH_ROWS) {
          awaitNextPoll();
        }
      }
    } catch (Exception e) {
      failure = e;
    }
  }

  private void awaitNextPoll() throws InterruptedException {
    long pausedAt = System.nanoTime();
    commits.acquire();
    if (pollInterval.isPositive()) {
      long intervals = (System.nanoTime() - pausedAt) / pollInterval.toNanos() + 1;
      ClientLoad.awaitDue(pausedAt + intervals * pollInterval.toNanos());
    }
  }

  private int sendBatch() throws Exception {
    List<Row> rows = tables.firstRows(MAX_BATCH_ROWS);
    if (!rows.isEmpty()) {
      broker.accept(rows.stream().map(Row::body).toList());
      tables.delete(rows);
    }
    return rows.size();
  }

  @Override
  public void close() throws InterruptedException {
    closed = true;
    commits.release();
    thread.join();
  }
}
