package io.escrowmq.broker.streams;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Requests that wait for a message in any of several queues. Thread-safe; only waiting blocks. */
final class FetchWaiters {
  /** The limit for all applications together. Each waiting request occupies a virtual thread. */
  private static final int MAX_WAITING = 10_000;

  private final Set<Waiter> waiters = ConcurrentHashMap.newKeySet();
  private final Map<String, Set<Waiter>> byTopic = new ConcurrentHashMap<>();

  /** A registration that is signaled by new messages until it is closed. */
  final class Waiter implements AutoCloseable {
    private final String application;
    private final Set<QueueId> queues;
    private final boolean idle;
    private final List<String> topics;
    private final CountDownLatch signal = new CountDownLatch(1);

    private Waiter(String application, Set<QueueId> queues, boolean idle) {
      this.idle = idle;
      this.application = application;
      this.queues = queues;
      this.topics = queues.stream().map(QueueId::topic).distinct().toList();
    }

    /** Waits until the registration has been signaled, or until the timeout expires. */
    void await(long ms) {
      try {
        boolean _ = signal.await(ms, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void close() {
      waiters.remove(this);
      for (String topic : topics) {
        byTopic.computeIfPresent(
            topic, (_, others) -> others.remove(this) && others.isEmpty() ? null : others);
      }
    }
  }

  /**
   * Registers a request that waits for the queues. {@code idle} is true if the requesting instance
   * is not waiting for the watermarks of other instances.
   */
  Waiter begin(String application, Set<QueueId> queues, boolean idle) {
    if (waiters.size() >= MAX_WAITING) {
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          MAX_WAITING + " stream requests are already waiting for events",
          "Retry later.");
    }
    Waiter waiter = new Waiter(application, queues, idle);
    waiters.add(waiter);
    for (String topic : waiter.topics) {
      byTopic.compute(
          topic,
          (_, others) -> {
            Set<Waiter> all = others == null ? ConcurrentHashMap.newKeySet(2) : others;
            all.add(waiter);
            return all;
          });
    }
    return waiter;
  }

  void appended(QueueId queue) {
    for (Waiter waiter : byTopic.getOrDefault(queue.topic(), Set.of())) {
      if (waiter.queues.contains(queue)) {
        waiter.signal.countDown();
      }
    }
  }

  /** Wakes an application's requests after a change other than a new message. */
  void wake(String application) {
    waiters.stream()
        .filter(it -> it.application.equals(application))
        .forEach(it -> it.signal.countDown());
  }

  /**
   * Wakes the requests that an application registered as {@code idle}. Called when another instance
   * waits for the watermarks of those instances.
   */
  void wakeIdle(String application) {
    waiters.stream()
        .filter(it -> it.idle && it.application.equals(application))
        .forEach(it -> it.signal.countDown());
  }

  void wakeAll() {
    waiters.forEach(it -> it.signal.countDown());
  }

  Set<QueueId> watchedQueues() {
    return waiters.stream().flatMap(it -> it.queues.stream()).collect(Collectors.toSet());
  }
}
