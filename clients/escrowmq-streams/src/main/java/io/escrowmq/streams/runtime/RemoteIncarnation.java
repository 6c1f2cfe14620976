package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The incarnation (opening) of another broker's shard in which a partition has read that broker's
 * repartition queues. That shard can go back in time without the partition's shard, and then reuses
 * offsets. Each fetch therefore presents the incarnation, and the broker compares the positions
 * with its history. Not thread-safe.
 */
final class RemoteIncarnation {
  private static final String PREFIX = "(incarnation)";

  /** The incarnation is unknown, because a broker or a library of an earlier release took part. */
  private static final String NONE = "";

  private final String broker;
  private final List<InputQueue> queues;

  /** The incarnation for the positions in the task's newest row. */
  private String stored;

  /** The {@link #processedEvents} of the task's newest row. */
  private long storedEvents;

  /** The incarnation for the fetched events. */
  private String fetched;

  private State state = State.UNCHECKED;

  /** The offsets from which the queues must be read if an operator accepts the loss. */
  private Map<InputQueue, Long> restartOffsets = Map.of();

  private enum State {
    /** The broker has not responded since the task was taken. */
    UNCHECKED,
    VALID,
    /** The task's stored row follows events that the shard has lost. */
    LOST
  }

  /**
   * Signals that a task has fetched events that the shard has lost. The task must be taken again,
   * because only its stored row shows whether it has also committed such events.
   */
  static final class LostEventsException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private LostEventsException(String broker) {
      super("broker " + broker + " went back in time", null, false, false);
    }
  }

  /** {@code queues} has the task's queue of each step on the broker. */
  RemoteIncarnation(String broker, List<InputQueue> queues, TaskRow row) {
    this.broker = broker;
    this.queues = queues;
    // An earlier library copies the entry while it advances the positions, so the entry holds only
    // for the commit that it names.
    this.stored =
        row.progress().positions().entrySet().stream()
            .filter(it -> isOwnEntry(it.getKey()) && it.getValue() == row.commit())
            .map(it -> it.getKey().substring(PREFIX.length(), it.getKey().indexOf('/')))
            .findFirst()
            .orElse(NONE);
    this.fetched = stored;
    this.storedEvents = processedEvents();
  }

  private boolean isOwnEntry(String name) {
    return name.startsWith(PREFIX) && name.substring(name.indexOf('/') + 1).equals(broker);
  }

  private long processedEvents() {
    return queues.stream().mapToLong(it -> Math.max(it.position(), it.takenEnd)).sum();
  }

  String broker() {
    return broker;
  }

  boolean isLost() {
    return state == State.LOST;
  }

  /** Returns the position that a request must present for a queue, if there is one to check. */
  Optional<ReadEvents.Position> positionOf(InputQueue queue, int cursor) {
    long offset = Math.max(queue.fetchedEnd(), queue.takenEnd);
    return fetched.equals(NONE) || offset == 0 || isLost()
        ? Optional.empty()
        : Optional.of(new ReadEvents.Position(cursor, fetched, offset));
  }

  /**
   * Records the result of the broker's check. Must be called before the response's events are
   * buffered.
   *
   * @param lost the first lost offset of each queue of any task whose position is not valid
   * @throws LostEventsException if the shard has gone back since the task was taken
   */
  void onResponse(String incarnation, Map<InputQueue, Long> lost) {
    if (isLost()) {
      return;
    }
    if (lost.isEmpty() || queues.stream().noneMatch(lost::containsKey)) {
      state = State.VALID;
      fetched = incarnation;
    } else if (state == State.VALID) {
      throw new LostEventsException(broker);
    } else {
      state = State.LOST;
      restartOffsets = lost;
      queues.forEach(it -> it.bounds.gap = true);
    }
  }

  /**
   * Moves the positions back to the first lost events, so that the task misses no event that has
   * taken a lost offset. The positions are then valid in whichever incarnation responds next.
   */
  void acceptLoss() {
    queues.forEach(it -> it.restartAtOrBefore(restartOffsets.getOrDefault(it, Long.MAX_VALUE)));
    state = State.UNCHECKED;
    stored = NONE;
    fetched = NONE;
  }

  /**
   * Writes the incarnation among the positions of the task's next row. While the task reads nothing
   * from the broker, the row keeps its incarnation, so that the loss of a later one is harmless.
   */
  void save(Map<String, Long> positions, long commit) {
    long events = processedEvents();
    if (events != storedEvents || stored.equals(NONE)) {
      stored = fetched;
      storedEvents = events;
    }
    positions.keySet().removeIf(this::isOwnEntry);
    if (!stored.equals(NONE) && events > 0) {
      positions.put(TaskRow.input(PREFIX + stored, broker), commit);
    }
  }
}
