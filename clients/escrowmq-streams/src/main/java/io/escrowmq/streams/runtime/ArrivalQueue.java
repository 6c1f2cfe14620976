package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The events that wait for one step in one partition, sorted by arrival.
 *
 * <p>Many tasks write to the step's repartition queues, so arrival order differs from offset order,
 * and a single committed offset cannot say which events have been processed. The task's row
 * therefore stores two more things: the sort key of the last processed event and, for each queue,
 * the offset after the highest processed offset. An event has been processed if its sort key is at
 * most the stored key and its offset is below its queue's stored offset. Not thread-safe.
 */
final class ArrivalQueue {
  private final String step;
  private final List<BrokerQueue> brokerQueues = new ArrayList<>();
  private final PresortedQueue<Entry> waiting =
      new PresortedQueue<>((one, other) -> one.sortKey.compareTo(other.sortKey));
  private SortKey last = SortKey.FIRST;
  private long inMemoryCount;

  /** The sort key. {@code offset} orders the events of one sender. */
  private record SortKey(long stamp, long sender, long offset) implements Comparable<SortKey> {
    static final SortKey FIRST = new SortKey(ArrivalPosition.NONE, 0, Long.MAX_VALUE);

    @Override
    public int compareTo(SortKey other) {
      if (stamp != other.stamp) {
        return Long.compare(stamp, other.stamp);
      }
      return sender != other.sender
          ? Long.compare(sender, other.sender)
          : Long.compare(offset, other.offset);
    }
  }

  /** The step's repartition queue on one broker. */
  private static final class BrokerQueue {
    private final InputQueue queue;

    /** The decoded events from the queue's position on, in offset order. */
    private final Deque<Entry> entries = new ArrayDeque<>();

    private BrokerQueue(InputQueue queue) {
      this.queue = queue;
    }

    private void skipTaken() {
      while (!entries.isEmpty() && entries.element().taken) {
        entries.remove();
        queue.taken++;
      }
    }
  }

  /** A waiting event. */
  static final class Entry {
    final RepartitionedEvent event;
    private final SortKey sortKey;

    /** Null for an event that was passed in memory. */
    private final @Nullable BrokerQueue input;

    private boolean taken;

    private Entry(RepartitionedEvent event, SortKey sortKey, @Nullable BrokerQueue input) {
      this.event = event;
      this.sortKey = sortKey;
      this.input = input;
    }

    boolean isInMemory() {
      return input == null;
    }
  }

  /** Creates the queue. The first input is on the task's own broker. */
  ArrivalQueue(String step, List<InputQueue> inputs, TaskRow.Progress progress) {
    this.step = step;
    inputs.forEach(it -> brokerQueues.add(new BrokerQueue(it)));
    reset(progress);
  }

  /** Discards the waiting events, and restores the progress that the task's row records. */
  void reset(TaskRow.Progress progress) {
    waiting.clear();
    Long stamp = progress.positions().get(nameOf("stamp", 0));
    last =
        stamp == null
            ? SortKey.FIRST
            : new SortKey(
                stamp,
                progress.position(nameOf("sender", 0)),
                progress.position(nameOf("offset", 0)));
    for (int i = 0; i < brokerQueues.size(); i++) {
      brokerQueues.get(i).entries.clear();
      brokerQueues.get(i).queue.takenEnd = progress.position(nameOf("end", i));
    }
  }

  /**
   * Adds the state that a restart needs: the sort key of the last event taken, and for each queue
   * the offset after the highest offset taken.
   */
  void save(Map<String, Long> positions) {
    if (!last.equals(SortKey.FIRST)) {
      positions.put(nameOf("stamp", 0), last.stamp());
      positions.put(nameOf("sender", 0), last.sender());
      positions.put(nameOf("offset", 0), last.offset());
    }
    for (int i = 0; i < brokerQueues.size(); i++) {
      BrokerQueue input = brokerQueues.get(i);
      if (input.queue.takenEnd > input.queue.position()) {
        positions.put(nameOf("end", i), input.queue.takenEnd);
      } else {
        positions.remove(nameOf("end", i));
      }
    }
  }

  private String nameOf(String field, int input) {
    return TaskRow.input("(" + field + ")" + step, brokerQueues.get(input).queue.source.broker());
  }

  /**
   * Decodes the events that have been fetched since the last call, and adds them to the sorted
   * queue.
   */
  void addFetched() {
    for (BrokerQueue input : brokerQueues) {
      ReadEvents.Event message = input.queue.peek(input.entries.size());
      while (message != null) {
        add(
            input,
            RepartitionedEvent.of(message, ArrivalPosition.NONE),
            input.queue.position() + input.entries.size());
        message = input.queue.peek(input.entries.size());
      }
      input.skipTaken();
    }
  }

  private void add(BrokerQueue input, RepartitionedEvent event, long offset) {
    SortKey sortKey = new SortKey(event.arrival().stamp(), event.arrival().sender(), offset);
    // An event is overdue if an event with the same or a higher sort key has already been
    // processed, or if it has no stamp. Overdue events are processed first, in offset order.
    boolean overdue = sortKey.compareTo(last) <= 0;
    Entry entry =
        new Entry(event, overdue ? new SortKey(ArrivalPosition.NONE, 0, offset) : sortKey, input);
    entry.taken = overdue && offset < input.queue.takenEnd;
    input.entries.add(entry);
    if (!entry.taken) {
      waiting.add(entry);
    }
  }

  void addInMemory(RepartitionedEvent event) {
    waiting.add(
        new Entry(
            event,
            new SortKey(event.arrival().stamp(), event.arrival().sender(), inMemoryCount++),
            null));
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /**
   * Returns the stamp (arrival time) of the next event, {@link ArrivalPosition#NONE} if later
   * events have already been processed, or {@link ArrivalPosition#UNLIMITED} if no event is
   * waiting.
   */
  long nextStamp() {
    return waiting.isEmpty() ? ArrivalPosition.UNLIMITED : waiting.element().sortKey.stamp();
  }

  /** Returns the stamp of the last event taken from a repartition queue. */
  long lastStamp() {
    return last.stamp();
  }

  /**
   * Removes the next event. The caller must then call {@link #taken} if the event was processed,
   * and {@link #putBack} if it was not.
   */
  Entry remove() {
    return waiting.remove();
  }

  void putBack(Entry entry) {
    waiting.add(entry);
  }

  void taken(Entry entry) {
    BrokerQueue input = entry.input;
    if (input != null) {
      last = entry.sortKey.compareTo(last) > 0 ? entry.sortKey : last;
      input.queue.takenEnd = Math.max(input.queue.takenEnd, entry.sortKey.offset() + 1);
      entry.taken = true;
      input.skipTaken();
    }
  }
}
