package io.escrowmq.broker.links;

import io.escrowmq.broker.links.protocol.LinkLimits;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Registration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The reads that wait for a message in any queue of their topics, including new queues.
 * Thread-safe.
 */
final class ReadWaiters {

  private static final int MAX_WAITING_PER_SITE = 2 * LinkLimits.MAX_BROKERS_PER_SITE;

  private final Map<String, Set<Semaphore>> byTopic = new ConcurrentHashMap<>();
  private final Map<String, Semaphore> slotsBySite = new ConcurrentHashMap<>();

  /** Releases {@code signal} after each append, until the registration is closed. */
  Registration register(String site, List<String> topics, Semaphore signal) {
    Semaphore slots = slotsBySite.computeIfAbsent(site, _ -> new Semaphore(MAX_WAITING_PER_SITE));
    if (!slots.tryAcquire()) {
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          MAX_WAITING_PER_SITE + " reads of site " + site + " are already waiting",
          "Retry later.");
    }
    topics.forEach(topic ->
        byTopic.compute(
            topic,
            (_, others) -> {
              Set<Semaphore> all = others == null ? ConcurrentHashMap.newKeySet(2) : others;
              all.add(signal);
              return all;
            }));
    return () -> {
      topics.forEach(topic ->
          byTopic.computeIfPresent(
              topic, (_, all) -> all.remove(signal) && all.isEmpty() ? null : all));
      slots.release();
    };
  }

  void wake(String topic) {
    byTopic.getOrDefault(topic, Set.of()).forEach(Semaphore::release);
  }

  Set<String> topics() {
    return byTopic.keySet();
  }

  /** Waits for permits, and returns false after the timeout. An interrupt fails the request. */
  static boolean await(Semaphore semaphore, int permits, long timeoutMs) {
    try {
      return semaphore.tryAcquire(permits, timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new BrokerException(
          ErrorCode.NOT_SERVING, "the link request was interrupted", "Retry the request.", e);
    }
  }
}
