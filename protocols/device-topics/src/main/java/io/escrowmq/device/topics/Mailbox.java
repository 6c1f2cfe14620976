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
 * Tasks for the hub's thread. Its length is bounded by those who post: each {@link Attachment} has
 * a limit, and each queue has one arrival in it. Thread-safe.
 */
final class Mailbox implements Executor {

  private static final Logger LOG = LoggerFactory.getLogger(Mailbox.class);

  private static final Duration PATIENCE = Duration.ofSeconds(20);

  private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();

  @Override
  public void execute(Runnable task) {
    tasks.add(task);
  }

  /** Runs a task that completes an answer, now or later; what it throws fails the answer. */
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

  /** The same, and waits for the answer. */
  <T> T await(Consumer<CompletableFuture<T>> task) {
    try {
      return ask(task).get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw Refusals.of(e);
    } catch (TimeoutException e) {
      throw new BrokerException(
          ErrorCode.NOT_SERVING,
          "the sessions of devices did not answer within " + PATIENCE.toSeconds() + " s",
          "See whether the store is healthy, and ask again; a change may yet happen.",
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Refusals.notServing("the server is shutting down");
    }
  }

  /**
   * Runs the tasks that are there, waiting so long for the first. All of them: else the readers
   * would cause acknowledgements faster than they are taken, and new connections wait behind those.
   */
  void runSome(long waitMs) throws InterruptedException {
    Runnable task = tasks.poll(waitMs, TimeUnit.MILLISECONDS);
    for (int left = tasks.size(); task != null; left--) {
      try {
        task.run();
      } catch (RuntimeException e) {
        LOG.error("A task of the sessions of devices failed; the others go on", e);
      }
      task = left > 0 ? tasks.poll() : null;
    }
  }
}
