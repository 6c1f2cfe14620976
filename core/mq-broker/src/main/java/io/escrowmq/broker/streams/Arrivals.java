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

/**
 * Requests that wait for a message in any of several queues. Thread-safe; only waiting blocks.
 */
final class Arrivals {
  /**
   * The limit for all applications together. Each waiting request occupies a virtual thread.
   */
  private static final int MOST_WAITING = 10_000;

  private final Set<Wait> waits = ConcurrentHashMap.newKeySet();
  private final Map<String, Set<Wait>> byTopic = new ConcurrentHashMap<>();

  /**
   * A registration that is signaled by new messages until it is closed.
   */
  final class Wait implements AutoCloseable {
    private final String application;
    private final Set<QueueId> queues;
    private final List<String> topics;
    private final CountDownLatch news = new CountDownLatch(1);

    private Wait(String application, Set<QueueId> queues) {
      this.application = application;
      this.queues = queues;
      this.topics = queues.stream().map(QueueId::topic).distinct().toList();
    }

    /**
     * Waits until the registration has been signaled, or until the timeout expires.
     */
    void await(long ms) {
      try {
        boolean _ = news.await(ms, TimeUnit.MILLISECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    @Override
    public void close() {
      waits.remove(this);
      for (String topic : topics) {
        byTopic.computeIfPresent(
            topic, (_, others) -> others.remove(this) && others.isEmpty() ? null : others);
      }
    }
  }

  Wait begin(String application, Set<QueueId> queues) {
    if (waits.size() >= MOST_WAITING) {
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          MOST_WAITING + " stream requests are already waiting for events",
          "Retry later.");
    }
    Wait wait = new Wait(application, queues);
    waits.add(wait);
    for (String topic : wait.topics) {
      byTopic.compute(
          topic,
          (_, others) -> {
            Set<Wait> all = others == null ? ConcurrentHashMap.newKeySet(2) : others;
            all.add(wait);
            return all;
          });
    }
    return wait;
  }

  void appended(QueueId queue) {
    for (Wait wait : byTopic.getOrDefault(queue.topic(), Set.of())) {
      if (wait.queues.contains(queue)) {
        wait.news.countDown();
      }
    }
  }

  /**
   * Wakes an application's requests after a change other than a new message.
   */
  void wake(String application) {
    waits.stream()
        .filter(it -> it.application.equals(application))
        .forEach(it -> it.news.countDown());
  }

  void wakeAll() {
    waits.forEach(it -> it.news.countDown());
  }

  Set<QueueId> waitedFor() {
    return waits.stream().flatMap(it -> it.queues.stream()).collect(Collectors.toSet());
  }
}
