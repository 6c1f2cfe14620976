package io.escrowmq.device.topics;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task queue of the session event loop. Its length is bounded by the submitters: each {@link Attachment} has a limit, and each message queue has at most one pending arrival notification. Thread-safe.
 */
final class Mailbox implements Executor {

  private static final Logger LOG = LoggerFactory.getLogger(Mailbox.class);

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /**
   * Submits a task that completes the given future, immediately or later. An exception thrown by the task fails the future.
   */
  <T> CompletableFuture<T> ask(Consumer<CompletableFuture<T>> task) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    execute(() -> {
      try {
        task.accept(answer);
      } catch (RuntimeException e) {
        answer.completeExceptionally(Refusals.of(e));
      }
    });
    return answer;
  }

  /**
   * Submits a task like {@link #ask}, and waits for the result.
   */
  <T> T await(Consumer<CompletableFuture<T>> task) {
    try {
      return ask(task).get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw Refusals.of(e);
    } catch (TimeoutException e) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the device session loop did not respond within " + PATIENCE.toSeconds() + " s",
          "Check that the store is healthy, and retry; a requested change may still take" + " effect.",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Refusals.notServing("the server is shutting down");
    }
  }

  /**
   * Runs the queued tasks, waiting up to the given time for the first. All queued tasks must run: otherwise the readers would cause acknowledgements faster than they are processed, and new connections would queue behind them.
   */
  void runSome(long waitMs) throws InterruptedException {
    Runnable task = tasks.poll(waitMs, TimeUnit.MILLISECONDS);
    for (int left = tasks.size(); task != null; left--) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.error("A task of the device session loop failed; the remaining tasks continue", e);
      }
      task = left > 0 ? tasks.poll() : null;
    }
  }
}
