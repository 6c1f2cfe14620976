package io.escrowmq.broker.pop;

import io.escrowmq.broker.runtime.Background;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the POP requests that wait for messages, by topic and group, oldest first. An event (a message was appended, became visible again, or became available to an ordered request) wakes one request of each affected group. A request that leaves messages behind wakes the next request. Thread-safe; never blocks.
 */
final class PopWaiters {
  private final Background background;
  private final int maxWaiting;
  private final BiConsumer<PendingPop, Integer> resume;

  /**
   * One entry for every topic that has ever been requested, so bounded by the number of topics.
   */
  private final Map<String, Waiting> topics = new ConcurrentHashMap<>();

  private final AtomicInteger count = new AtomicInteger();
  private volatile boolean closed;

  /**
   * The waiting requests of one topic. Guarded by its own monitor.
   */
  private static final class Waiting {
    private long events;
    private final Map<String, Queue<PendingPop>> groups = new HashMap<>();
  }

  /**
   * The result of an attempt to park a request.
   */
  enum Parking {
    WAITS,
    /**
     * An event occurred after the queues were read, so they must be read again.
     */
    NEWS,
    /**
     * Too many requests are waiting, or the broker is closing.
     */
    FULL
  }

  /**
   * @param resume continues a request, in one queue or in any ({@link PopRequest#ANY_QUEUE}); may block
   */
  PopWaiters(Background background, int maxWaiting, BiConsumer<PendingPop, Integer> resume) {
    this.background = background;
    this.maxWaiting = maxWaiting;
    this.resume = resume;
  }

  /**
   * Returns the topic's event count. Must be called before the topic's queues are read.
   */
  long events(String topic) {
    Waiting waiting = topics.computeIfAbsent(topic, _ -> new Waiting());
    synchronized (waiting) {
      return waiting.events;
    }
  }

  /**
   * Parks the request, unless an event has occurred since the given event count.
   */
  Parking park(PendingPop pop, long seenEvents) {
    if (closed || count.incrementAndGet() > maxWaiting) {
      if (!closed) {
        count.decrementAndGet();
      }
      return Parking.FULL;
    }
    PopRequest request = pop.request;
    Waiting waiting = topics.computeIfAbsent(request.topic(), _ -> new Waiting());
    synchronized (waiting) {
      if (waiting.events != seenEvents) {
        count.decrementAndGet();
        return Parking.NEWS;
      }
      pop.parkedAt = seenEvents;
      pop.park();
      waiting.groups.computeIfAbsent(request.consumerGroup(), _ -> new ArrayDeque<>()).add(pop);
    }
    pop.setAlarm(background, () -> timeOver(pop));
    if (closed) {
      timeOver(pop);
    }
    return Parking.WAITS;
  }

  void appended(QueueId queue) {
    Waiting waiting = topics.get(queue.topic());
    if (waiting == null) {
      return;
    }
    List<PendingPop> woken = new ArrayList<>(1);
    synchronized (waiting) {
      waiting.events++;
      for (Queue<PendingPop> pops : waiting.groups.values()) {
        PendingPop pop = takeFor(queue, pops);
        if (pop != null) {
          woken.add(pop);
        }
      }
    }
    woken.forEach(pop -> goOn(pop, queue.queue()));
  }

  /**
   * Wakes one request of the group, because the queue may have messages for it.
   */
  void wake(String group, QueueId queue) {
    Waiting waiting = topics.get(queue.topic());
    if (waiting == null) {
      return;
    }
    PendingPop woken;
    synchronized (waiting) {
      waiting.events++;
      Queue<PendingPop> pops = waiting.groups.get(group);
      woken = pops == null ? null : takeFor(queue, pops);
    }
    if (woken != null) {
      goOn(woken, queue.queue());
    }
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

  private void goOn(PendingPop pop, int queue) {
    background.workers().execute(() -> resume.accept(pop, queue));
  }

  private void timeOver(PendingPop pop) {
    if (pop.claim()) {
      remove(pop);
      goOn(pop, PopRequest.ANY_QUEUE);
    }
  }

  private void remove(PendingPop pop) {
    Waiting waiting = topics.get(pop.request.topic());
    if (waiting == null) {
      return;
    }
    synchronized (waiting) {
      Queue<PendingPop> pops = waiting.groups.get(pop.request.consumerGroup());
      if (pops != null && pops.remove(pop)) {
        count.decrementAndGet();
        if (pops.isEmpty()) {
          waiting.groups.remove(pop.request.consumerGroup());
        }
      }
    }
  }

  List<String> topicsWaitedFor() {
    List<String> waitedFor = new ArrayList<>();
    topics.forEach((topic, waiting) -> {
      synchronized (waiting) {
        if (waiting.groups.values().stream().anyMatch(pops -> !pops.isEmpty())) {
          waitedFor.add(topic);
        }
      }
    });
    return waitedFor;
  }

  /**
   * Returns the number of the group's requests that wait on the topic and queue; see {@code PopServices#waiting}.
   */
  int count(String group, String topic, int queue) {
    Waiting waiting = topics.get(topic);
    if (waiting == null) {
      return 0;
    }
    synchronized (waiting) {
      Queue<PendingPop> pops = waiting.groups.get(group);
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
        .forEach(waiting -> {
          synchronized (waiting) {
            waiting.groups.values().forEach(all::addAll);
          }
        });
    all.forEach(this::timeOver);
  }
}
