package io.escrowmq.broker.writes;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps new messages out of the queues that a topic change inspects or has removed. A send is
 * admitted before it is written, so it could otherwise store its message after the change has found
 * the queue empty. Thread-safe; writes never block.
 */
public final class QueueFence {

  /**
   * The number of fenced topics that are remembered. Only sends that raced with a change need an
   * entry.
   */
  private static final int MAX_TOPICS = 1_024;

  private static final Duration RETRY_AFTER = Duration.ofMillis(100);

  private final Map<String, Integer> firstClosedQueues = new ConcurrentHashMap<>();
  private final WriteBarrier barrier = new WriteBarrier();
  private final SequencedSet<String> oldestFirst = new LinkedHashSet<>();

  /**
   * Rejects messages for the given queue and all higher queues, and waits for the writes in flight.
   * Fails if one of them is overdue. Calls must not overlap.
   */
  public void close(String topic, int firstQueue) {
    limit(topic, firstQueue);
    barrier.await();
  }

  /** Accepts messages for the topic's queues again. Does not block. */
  public void open(String topic, int queues) {
    firstClosedQueues.replace(topic, queues);
  }

  private synchronized void limit(String topic, int firstQueue) {
    firstClosedQueues.put(topic, firstQueue);
    oldestFirst.addLast(topic);
    if (oldestFirst.size() > MAX_TOPICS) {
      firstClosedQueues.remove(oldestFirst.removeFirst());
    }
  }

  CompletionStage<WriteReceipt> write(
      WriteBatch batch, Supplier<CompletionStage<WriteReceipt>> write) {
    if (!batch.carriesMessages()) {
      return write.get();
    }
    return barrier.track(() -> {
      QueueId closed = firstClosedQueues.isEmpty() ? null : closedQueue(batch);
      return closed == null
          ? write.get()
          : CompletableFuture.failedFuture(
              new StorageException.Overloaded(
                  "nothing was stored, because topic "
                      + closed.topic()
                      + " is being changed or deleted",
                  RETRY_AFTER));
    });
  }

  private @Nullable QueueId closedQueue(WriteBatch batch) {
    for (Mutation mutation : batch.mutations()) {
      QueueId queue =
          switch (mutation) {
            case Mutation.Append append -> append.queue();
            case Mutation.Hold hold -> hold.queue();
            default -> null;
          };
      Integer firstClosed = queue == null ? null : firstClosedQueues.get(queue.topic());
      if (queue != null && firstClosed != null && queue.queue() >= firstClosed) {
        return queue;
      }
    }
    return null;
  }
}
