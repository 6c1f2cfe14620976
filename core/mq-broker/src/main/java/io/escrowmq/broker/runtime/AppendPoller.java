package io.escrowmq.broker.runtime;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically polls the watched queues for new messages, for engines that do not send append
 * notifications. Only one poll runs at a time.
 */
public final class AppendPoller implements Runnable, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AppendPoller.class);
  private static final long POLL_INTERVAL_MS = 20;

  private final MessageLog log;
  private final BrokerRuntime runtime;
  private final Supplier<Set<QueueId>> watchedQueues;
  private final Consumer<QueueId> listener;
  private final Map<QueueId, Long> ends = new HashMap<>();
  private volatile boolean closed;

  public AppendPoller(
      MessageLog log,
      BrokerRuntime runtime,
      Supplier<Set<QueueId>> watchedQueues,
      Consumer<QueueId> listener) {
    this.log = log;
    this.runtime = runtime;
    this.watchedQueues = watchedQueues;
    this.listener = listener;
  }

  @Override
  public void run() {
    if (closed) {
      return;
    }
    try {
      poll();
    } catch (RuntimeException e) {
      BrokerExceptions.logRetry(LOG, "polling for new messages", e);
    } finally {
      runtime.blockingAfter(POLL_INTERVAL_MS, this);
    }
  }

  private void poll() {
    for (QueueId queue : watchedQueues.get()) {
      long end = log.bounds(queue).max();
      Long before = ends.put(queue, end);
      // The first poll of a queue may have missed an append, so it always notifies the listener.
      if (before == null || before < end) {
        listener.accept(queue);
      }
    }
  }

  @Override
  public void close() {
    closed = true;
  }
}
