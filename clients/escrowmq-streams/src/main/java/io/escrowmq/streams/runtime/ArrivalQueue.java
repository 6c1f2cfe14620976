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
 * the offset after the highest processed offset. An event has been processed if it does not sort
 * after that key and its offset is below that offset. Not thread-safe.
 */
final class ArrivalQueue {
  private final String step;
  private final List<Lane> lanes = new ArrayList<>();
  private final PresortedQueue<Entry> waiting =
      new PresortedQueue<>((one, other) -> one.place.compareTo(other.place));
  private Place last = Place.FIRST;
  private long inMemoryCount;

  /** The sort key. {@code offset} orders the events of one sender. */
  private record Place(long stamp, long sender, long offset) implements Comparable<Place> {
    static final Place FIRST = new Place(ArrivalPosition.NONE, 0, Long.MAX_VALUE);

    @Override
    public int compareTo(Place other) {
      if (stamp != other.stamp) {
        return Long.compare(stamp, other.stamp);
      }
      return sender != other.sender
          ? Long.compare(sender, other.sender)
          : Long.compare(offset, other.offset);
    }
  }

  /** The step's repartition queue on one broker. */
  private static final class Lane {
    private final InputQueue queue;

    /** The decoded events from the queue's position on, in offset order. */
    private final Deque<Entry> entries = new ArrayDeque<>();

    private long takenEnd;

    private Lane(InputQueue queue) {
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
    private final Place place;

    /** Null for an event that was passed in memory. */
    private final @Nullable Lane lane;

    private boolean taken;

    private Entry(RepartitionedEvent event, Place place, @Nullable Lane lane) {
      this.event = event;
      this.place = place;
      this.lane = lane;
    }

    boolean isInMemory() {
      return lane == null;
    }
  }

  /** Creates the queue. The first input is on the task's own broker. */
  ArrivalQueue(String step, List<InputQueue> inputs, TaskRow.Progress progress) {
    this.step = step;
    inputs.forEach(it -> lanes.add(new Lane(it)));
    reset(progress);
  }

  /** Discards the waiting events, and restores the progress that the task's row records. */
  void reset(TaskRow.Progress progress) {
    waiting.clear();
    Long stamp = progress.positions().get(nameOf("stamp", 0));
    last =
        stamp == null
            ? Place.FIRST
            : new Place(
                stamp,
                progress.position(nameOf("sender", 0)),
                progress.position(nameOf("offset", 0)));
    for (int i = 0; i < lanes.size(); i++) {
      lanes.get(i).entries.clear();
      lanes.get(i).takenEnd = progress.position(nameOf("end", i));
    }
  }

  /**
   * Adds the state that a restart needs: the sort key of the last event taken, and for each queue
   * the end of the offsets taken.
   */
  void save(Map<String, Long> positions) {
    if (!last.equals(Place.FIRST)) {
      positions.put(nameOf("stamp", 0), last.stamp());
      positions.put(nameOf("sender", 0), last.sender());
      positions.put(nameOf("offset", 0), last.offset());
    }
    for (int i = 0; i < lanes.size(); i++) {
      Lane lane = lanes.get(i);
      if (lane.takenEnd > lane.queue.position()) {
        positions.put(nameOf("end", i), lane.takenEnd);
      } else {
        positions.remove(nameOf("end", i));
      }
    }
  }

  private String nameOf(String field, int lane) {
    return TaskRow.input("(" + field + ")" + step, lanes.get(lane).queue.source.broker());
  }

  /**
   * Decodes the events that have been fetched since the last call, and adds them to the sorted
   * queue.
   */
  void addFetched() {
    for (Lane lane : lanes) {
      ReadEvents.Event message = lane.queue.peek(lane.entries.size());
      while (message != null) {
        add(
            lane,
            RepartitionedEvent.of(message, ArrivalPosition.NONE),
            lane.queue.position() + lane.entries.size());
        message = lane.queue.peek(lane.entries.size());
      }
      lane.skipTaken();
    }
  }

  private void add(Lane lane, RepartitionedEvent event, long offset) {
    Place place = new Place(event.arrival().stamp(), event.arrival().sender(), offset);
    // An event is overdue if an event with the same or a higher sort key has already been
    // processed, or if it has no stamp. Overdue events are processed first, in offset order.
    boolean overdue = place.compareTo(last) <= 0;
    Entry entry =
        new Entry(event, overdue ? new Place(ArrivalPosition.NONE, 0, offset) : place, lane);
    entry.taken = overdue && offset < lane.takenEnd;
    lane.entries.add(entry);
    if (!entry.taken) {
      waiting.add(entry);
    }
  }

  void addInMemory(RepartitionedEvent event) {
    waiting.add(
        new Entry(
            event,
            new Place(event.arrival().stamp(), event.arrival().sender(), inMemoryCount++),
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
    return waiting.isEmpty() ? ArrivalPosition.UNLIMITED : waiting.element().place.stamp();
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
    Lane lane = entry.lane;
    if (lane != null) {
      last = entry.place.compareTo(last) > 0 ? entry.place : last;
      lane.takenEnd = Math.max(lane.takenEnd, entry.place.offset() + 1);
      entry.taken = true;
      lane.skipTaken();
    }
  }
}
