package io.escrowmq.device.topics.runtime;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task queue of the session event loop. Its length is bounded by the submitters: each {@code
 * SessionHandle} has a limit, and each topic has at most one pending arrival notification.
 * Thread-safe.
 */
public final class SessionTaskQueue implements Executor {

  private static final Logger LOG = LoggerFactory.getLogger(SessionTaskQueue.class);

  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);

  private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
  private volatile @Nullable Thread parked;

  @Override
  public void execute(Runnable task) {
    executeLater(task);
    wakeUp();
  }

  /**
   * Queues a task without waking the event loop, which runs the task at its next tick or earlier.
   */
  public void executeLater(Runnable task) {
    tasks.add(task);
  }

  public void wakeUp() {
    Thread thread = parked;
    if (thread != null) {
      LockSupport.unpark(thread);
    }
  }

  /**
   * Submits a task that completes the given future, immediately or later. An exception thrown by
   * the task fails the future.
   */
  public <T> CompletableFuture<T> submit(Consumer<CompletableFuture<T>> task) {
    CompletableFuture<T> future = new CompletableFuture<>();
    execute(() -> {
      try {
        task.accept(future);
      } catch (RuntimeException e) {
        future.completeExceptionally(BrokerFailures.of(e));
      }
    });
    return future;
  }

  /** Submits a task like {@link #submit}, and waits for the result. */
  public <T> T await(Consumer<CompletableFuture<T>> task) {
    try {
      return submit(task).get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw BrokerFailures.of(e);
    } catch (TimeoutException e) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the device session loop did not respond within " + RESPONSE_TIMEOUT.toSeconds() + " s",
          "Check that the store is healthy, and retry; a requested change may still take"
              + " effect.",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw BrokerFailures.notServing("the server is shutting down");
    }
  }

  /**
   * Runs the queued tasks, waiting up to the given time for the first. One call runs the whole
   * backlog: otherwise the event loop could deliver messages faster than it processes their
   * acknowledgements, and connect requests would wait behind those.
   */
  public void runPending(long waitMs) throws InterruptedException {
    if (waitMs > 0) {
      awaitTask(waitMs);
    }
    Runnable task = tasks.poll();
    for (int left = tasks.size(); task != null; left--) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.error("A task of the device session loop failed; the remaining tasks continue", e);
      }
      task = left > 0 ? tasks.poll() : null;
    }
  }

  private void awaitTask(long waitMs) throws InterruptedException {
    parked = Thread.currentThread();
    if (tasks.isEmpty()) {
      LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(waitMs));
    }
    parked = null;
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
  }
}
