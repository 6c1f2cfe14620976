package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import org.jspecify.annotations.Nullable;

/**
 * A queue that a task reads, with the events that are here and not yet worked on. For one thread.
 */
final class Input {
  /** In place of a number that the next answer will tell. */
  private static final long UNKNOWN = Long.MAX_VALUE;

  /** So many events are asked for at once, and so many bytes as the broker stores them. */
  private static final int PAGE = 8_192;

  private static final int PAGE_BYTES = 5 << 20;

  final Source source;

  /** How many events the current round may take, and the cycle has taken. */
  int allowed;

  int taken;

  /** True while its next event waits for a table. */
  boolean blocked;

  final Bounds bounds = new Bounds();

  private Fetched events;
  private long position;
  private long committed;

  /** What this lane, or a former owner of its tasks, put into the queue lies before this offset. */
  private long ownEnd = UNKNOWN;

  private long lastWrittenIn = -1;

  /**
   * Which queue it is.
   *
   * @param name a topic, or the step that hands over
   */
  record Source(Task task, String broker, String name) {
    /** In the task's row. */
    String key() {
      return task.name().isPartition() ? TaskRow.input(name, broker) : TaskRow.SOURCE;
    }

    @Override
    public String toString() {
      String what =
          task.name().isPartition()
              ? "step " + name + ", partition "
              : "topic " + name + ", queue ";
      return what + task.name().number() + " on " + broker;
    }
  }

  /** What answers have said of the queue. */
  static final class Bounds {
    long first;
    long end;

    /** By the broker's clock. */
    long answeredMs;

    /** True if the queue lacks what follows the events that are here. */
    boolean gap;

    /** The newest news whose end was read; what it says of other tasks counts. */
    @Nullable News reached;

    private @Nullable News next;
    private long nextEnd;
    private @Nullable News newest;

    /** Under load the newest end is never reached, so an older one is kept until it is. */
    void readTo(long position) {
      if (newest != null && position >= end) {
        reached = newest;
        next = null;
      } else if (next == null || position >= nextEnd) {
        reached = next == null ? reached : next;
        next = newest;
        nextEnd = end;
      }
    }
  }

  Input(Source source, long position) {
    this.source = source;
    this.position = position;
    this.committed = position;
    this.events = new Fetched(position);
  }

  /** The offset of the next event. */
  long position() {
    return position + taken;
  }

  int available() {
    return blocked ? 0 : waiting();
  }

  private int waiting() {
    return (int) (events.end() - position());
  }

  /** How many the broker is known to have beyond those that are here. */
  long unfetched() {
    return Math.max(0, bounds.end - events.end());
  }

  /** True if it has events that a cycle can take or has taken: it will soon have room. */
  boolean isBusy() {
    return (available() > 0 || taken > 0) && !source.task().isParked();
  }

  /** One of those that are not taken. */
  ReadEvents.@Nullable Event peek(int index) {
    return index < waiting() ? events.get(position() + index) : null;
  }

  long lag() {
    return Math.max(0, bounds.end - committed);
  }

  /** {@code mostBytes} is its share of the memory for events. */
  boolean hasRoom(int mostBytes) {
    return waiting() <= 2 * PAGE
        && events.sizeBytes() < mostBytes
        && !bounds.gap
        && !source.task().isParked();
  }

  ReadEvents.Cursor cursor(int mostBytes) {
    TaskName task = source.task().name();
    return new ReadEvents.Cursor(
        source.name(),
        task.isPartition(),
        task.number(),
        events.end(),
        committed,
        hasRoom(mostBytes) ? PAGE : 0,
        (int) Math.max(1, Math.min(mostBytes - events.sizeBytes(), PAGE_BYTES)));
  }

  /**
   * The answer to its last cursor.
   *
   * @param committedCycle the last one that was committed when that was sent
   */
  void add(ReadEvents.Page page, News news, long committedCycle) {
    events.add(page.events());
    long next = events.end();
    bounds.first = page.first();
    bounds.end = page.end();
    bounds.gap = next < page.first() || next > page.end();
    bounds.newest = news;
    bounds.answeredMs = news.nowMs();
    if (ownEnd == UNKNOWN && committedCycle >= lastWrittenIn) {
      ownEnd = page.end();
    }
  }

  /** True if an event may come in memory without overtaking one in the queue. */
  boolean hasCaughtUp() {
    return position() >= ownEnd;
  }

  boolean needsNews() {
    return (blocked || ownEnd == UNKNOWN) && !source.task().isParked();
  }

  /** This lane has sent to the queue. */
  void writtenIn(long cycle) {
    ownEnd = UNKNOWN;
    lastWrittenIn = cycle;
  }

  /** The lane has other tasks than before. */
  void forgetNews() {
    ownEnd = UNKNOWN;
    bounds.reached = null;
    bounds.next = null;
    bounds.newest = null;
  }

  /** Goes on behind a gap. */
  void skipGap() {
    position = position < bounds.first ? bounds.first : bounds.end;
    events = new Fetched(position);
    bounds.gap = false;
    forgetNews();
  }

  void undoCycle() {
    taken = 0;
    bounds.reached = null;
    bounds.next = null;
  }

  /** The cycle stands. */
  void dropTaken() {
    position += taken;
    taken = 0;
    events.dropBefore(position);
  }

  void committed(TaskRow row) {
    committed = row.progress().position(source.key());
  }
}
