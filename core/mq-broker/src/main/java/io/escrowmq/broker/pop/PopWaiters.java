package io.escrowmq.broker.pop;

import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Holds the POP requests that wait for messages, by topic and group, oldest first. An event (a
 * message was appended, became visible again, or became available to an ordered request) wakes one
 * request of each affected group. A request that does not take all available messages wakes the
 * next request. Thread-safe; never blocks.
 */
final class PopWaiters {
  private final BrokerRuntime runtime;
  private final int maxWaiting;
  private final BiConsumer<PendingPop, Integer> resume;

  /** One entry for every topic that has ever been requested, so bounded by the number of topics. */
  private final Map<String, TopicWaiters> topics = new ConcurrentHashMap<>();

  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean closed;

  /** The waiting requests of one topic. Guarded by its own monitor. */
  private static final class TopicWaiters {
    private long events;
    private final Map<String, Queue<PendingPop>> groups = new HashMap<>();
  }

  /** The result of an attempt to park a request. */
  enum ParkResult {
    PARKED,
    /** An event occurred after the queues were read, so they must be read again. */
    RESCAN,
    /** Too many requests are waiting, or the broker is closing. */
    FULL
  }

  /**
   * @param resume continues a request, in one queue or in any ({@link PopRequest#ANY_QUEUE}); may
   *     block
   */
  PopWaiters(BrokerRuntime runtime, int maxWaiting, BiConsumer<PendingPop, Integer> resume) {
    this.runtime = runtime;
    this.maxWaiting = maxWaiting;
    this.resume = resume;
  }

  /** Returns the topic's event count. Must be called before the topic's queues are read. */
  long events(String topic) {
    TopicWaiters topicWaiters = topics.computeIfAbsent(topic, _ -> new TopicWaiters());
    synchronized (topicWaiters) {
      return topicWaiters.events;
    }
  }

  /** Parks the request, unless an event has occurred since the given event count. */
  ParkResult park(PendingPop pop, long seenEvents) {
    if (closed || count.incrementAndGet() > maxWaiting) {
      if (!closed) {
        count.decrementAndGet();
      }
      return ParkResult.FULL;
    }
    PopRequest request = pop.request;
    TopicWaiters topicWaiters = topics.computeIfAbsent(request.topic(), _ -> new TopicWaiters());
    synchronized (topicWaiters) {
      if (topicWaiters.events != seenEvents) {
        count.decrementAndGet();
        return ParkResult.RESCAN;
      }
      pop.eventsWhenParked = seenEvents;
      pop.park();
      topicWaiters
          .groups
          .computeIfAbsent(request.consumerGroup(), _ -> new ArrayDeque<>())
          .add(pop);
    }
    pop.scheduleTimeout(runtime, () -> rescan(pop));
    if (closed) {
      rescan(pop);
    }
    return ParkResult.PARKED;
  }

  void appended(QueueId queue) {
    wakeOneOfEach(queue, Map::values);
  }

  /** Wakes one request of the group, because the queue may have messages for it. */
  void wake(String group, QueueId queue) {
    wakeOneOfEach(
        queue, groups -> groups.containsKey(group) ? List.of(groups.get(group)) : List.of());
  }

  private void wakeOneOfEach(
      QueueId queue,
      Function<Map<String, Queue<PendingPop>>, Collection<Queue<PendingPop>>> selectGroups) {
    if (TopicNames.isPopRetry(queue.topic())) {
      wakeForResent(queue.topic());
    }
    TopicWaiters topicWaiters = topics.get(queue.topic());
    if (topicWaiters == null) {
      return;
    }
    List<PendingPop> woken = new ArrayList<>(1);
    synchronized (topicWaiters) {
      topicWaiters.events++;
      for (Queue<PendingPop> pops : selectGroups.apply(topicWaiters.groups)) {
        PendingPop pop = takeFor(queue, pops);
        while (pop != null) {
          woken.add(pop);
          // The message may be for a request with another filter.
          pop = pop.filter.isInMixedGroup() ? takeFor(queue, pops) : null;
        }
      }
    }
    woken.forEach(pop -> resumeAsync(pop, queue.queue()));
  }

  /** Makes the group's requests scan again, because each may take {@link ResentMessages}. */
  private void wakeForResent(String retryTopic) {
    TopicWaiters topicWaiters = topics.get(TopicNames.poppedTopicOf(retryTopic));
    if (topicWaiters == null) {
      return;
    }
    List<PendingPop> woken;
    synchronized (topicWaiters) {
      topicWaiters.events++;
      Queue<PendingPop> pops = topicWaiters.groups.get(TopicNames.groupOf(retryTopic));
      woken = pops == null ? List.of() : List.copyOf(pops);
    }
    woken.forEach(this::rescan);
  }

  /** Makes all requests of the group read their queues again. */
  void wakeAll(String group) {
    List<PendingPop> all = new ArrayList<>();
    for (TopicWaiters topicWaiters : topics.values()) {
      synchronized (topicWaiters) {
        topicWaiters.events++;
        all.addAll(topicWaiters.groups.getOrDefault(group, new ArrayDeque<>(0)));
      }
    }
    all.forEach(this::rescan);
  }

  private @Nullable PendingPop takeFor(QueueId queue, Queue<PendingPop> pops) {
    for (Iterator<PendingPop> each = pops.iterator(); each.hasNext(); ) {
      PendingPop pop = each.next();
      if (!pop.request.wants(queue.queue())) {
        continue;
      }
      each.remove();
      count.decrementAndGet();
      if (pop.claim()) {
        return pop;
      }
    }
    return null;
  }

  private void resumeAsync(PendingPop pop, int queue) {
    runtime.workers().execute(() -> resume.accept(pop, queue));
  }

  private void rescan(PendingPop pop) {
    if (pop.claim()) {
      remove(pop);
      resumeAsync(pop, PopRequest.ANY_QUEUE);
    }
  }

  private void remove(PendingPop pop) {
    TopicWaiters topicWaiters = topics.get(pop.request.topic());
    if (topicWaiters == null) {
      return;
    }
    synchronized (topicWaiters) {
      Queue<PendingPop> pops = topicWaiters.groups.get(pop.request.consumerGroup());
      if (pops != null && pops.remove(pop)) {
        count.decrementAndGet();
        if (pops.isEmpty()) {
          topicWaiters.groups.remove(pop.request.consumerGroup());
        }
      }
    }
  }

  List<String> watchedTopics() {
    List<String> waitedFor = new ArrayList<>();
    topics.forEach((topic, topicWaiters) -> {
      synchronized (topicWaiters) {
        if (topicWaiters.groups.values().stream().anyMatch(pops -> !pops.isEmpty())) {
          waitedFor.add(topic);
        }
      }
    });
    return waitedFor;
  }

  /**
   * Returns the number of the group's requests that wait on the topic and queue; see {@code
   * PopServices#waiting}.
   */
  int count(String group, String topic, int queue) {
    TopicWaiters topicWaiters = topics.get(topic);
    if (topicWaiters == null) {
      return 0;
    }
    synchronized (topicWaiters) {
      Queue<PendingPop> pops = topicWaiters.groups.get(group);
      return pops == null
          ? 0
          : (int) pops.stream().filter(pop -> pop.request.queue() == queue).count();
    }
  }

  boolean closed() {
    return closed;
  }

  int count() {
    return count.get();
  }

  void close() {
    closed = true;
    List<PendingPop> all = new ArrayList<>();
    topics
        .values()
        .forEach(topicWaiters -> {
          synchronized (topicWaiters) {
            topicWaiters.groups.values().forEach(all::addAll);
          }
        });
    all.forEach(this::rescan);
  }
}
