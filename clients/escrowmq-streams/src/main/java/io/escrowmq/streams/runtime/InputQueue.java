package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.responses.FetchBuffer;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A queue that a task reads, with the fetched events that have not been processed yet. Not
 * thread-safe.
 */
final class InputQueue {
  /** Stands for an offset that is unknown until the next fetch response arrives. */
  static final long UNKNOWN = Long.MAX_VALUE;

  private static final int MAX_FETCH_EVENTS = 8_192;

  private static final int MAX_FETCH_BYTES = 5 << 20;

  final Source source;

  /**
   * The number of buffered events that the current round may process; see {@link BatchSizer#allot}.
   */
  int allowed;

  /** The number of buffered events that the current batch has processed. */
  int taken;

  /** True while the next event waits for events that arrived earlier in other queues. */
  boolean blocked;

  /**
   * The offset after the highest one that an {@link ArrivalQueue} has processed. Such a queue can
   * process events beyond the position.
   */
  long takenEnd;

  final Bounds bounds = new Bounds();

  private FetchBuffer events;
  private long position;
  private long committed;

  /**
   * The offset to which the current batch has skipped because compaction removed the messages
   * before it, or 0 if the batch has skipped none.
   */
  private long skippedTo;

  /**
   * An offset beyond all events that this task runner, or a former owner of its tasks, has written
   * to this repartition queue. Once the position has reached this offset, new events can be passed
   * in memory without overtaking those events.
   */
  private long ownEnd = UNKNOWN;

  private long lastWrittenIn = -1;

  /**
   * Identifies the queue.
   *
   * @param name a topic, or a repartition step
   */
  record Source(ActiveTask activeTask, String broker, String name) {
    /** Returns the key of the queue's position in the task's row. */
    String key() {
      return activeTask.name().isPartition() ? TaskRow.input(name, broker) : TaskRow.SOURCE;
    }

    @Override
    public String toString() {
      String what =
          activeTask.name().isPartition()
              ? "step " + name + ", partition "
              : "topic " + name + ", queue ";
      return what + activeTask.name().number() + " on " + broker;
    }
  }

  /** The queue's state as reported by fetch responses. */
  static final class Bounds {
    long first;
    long end;

    /**
     * For the topic of a preloaded table: the messages below this offset are processed before all
     * stream events, whatever their store times. May be {@link #UNKNOWN}.
     */
    long preloadEnd;

    /** The stamp (position in the arrival order) of the last fetched event. */
    private long lastStamp = ArrivalPosition.NONE;

    /** True if the messages that follow the buffered events are missing from the queue. */
    boolean gap;

    private @Nullable BrokerProgress newest;
    private final ReachedResponse fetched = new ReachedResponse();
  }

  InputQueue(Source source, long position) {
    this.source = source;
    this.position = position;
    this.committed = position;
    this.events = new FetchBuffer(position);
  }

  /** Returns the offset at which reading continues. */
  long position() {
    return Math.max(skippedTo, taken == 0 ? position : events.offsetOf(taken - 1) + 1);
  }

  /**
   * Moves the position to the next buffered event. Returns true if compaction has removed the
   * message at the previous position.
   */
  boolean skipCompacted() {
    long offset = events.offsetOf(taken);
    if (offset == position()) {
      return false;
    }
    skippedTo = offset;
    return true;
  }

  int available() {
    return blocked ? 0 : waiting();
  }

  private int waiting() {
    return events.count() - taken;
  }

  /** Returns the incarnation of the queue's broker, unless that is the task's own broker. */
  Optional<RemoteIncarnation> remote() {
    return Optional.ofNullable(source.activeTask().remotes.get(source.broker()));
  }

  /** Whether the task has processed events that the queue's broker has lost. */
  boolean isLost() {
    return remote().filter(RemoteIncarnation::isLost).isPresent();
  }

  /** Returns the offset after the last fetched event. */
  long fetchedEnd() {
    return events.end();
  }

  /** Returns the number of events that the broker is known to have beyond the buffered events. */
  long unfetched() {
    return Math.max(0, bounds.end - events.end());
  }

  /**
   * Whether the queue has buffered events that a batch can process or is processing, so that the
   * buffer will soon have room.
   */
  boolean isBusy() {
    return (available() > 0 || taken > 0) && !source.activeTask().isParked();
  }

  /** Returns a buffered event that has not been taken, or null if there is none at that index. */
  ReadEvents.@Nullable Event peek(int index) {
    return index < waiting() ? events.get(taken + index) : null;
  }

  /** Returns the next event's value if another thread has decoded it. */
  @Nullable Object decodedAhead(Function<byte[], Object> decoder, Executor executor) {
    return events.decodedAhead(taken, decoder, executor);
  }

  /**
   * Returns the newest fetch response up to whose end offset this queue has been fetched. A
   * response reports the progress of the tasks that write to the queue, and that progress may be
   * used only once all events that those tasks had written are buffered.
   */
  @Nullable BrokerProgress fetchedResponse() {
    return bounds.fetched.at(events.end(), bounds.newest, bounds.end);
  }

  /** Whether the task has processed the queue up to the end offset of the last fetch response. */
  boolean isDrained() {
    return bounds.newest != null && !bounds.gap && position() >= bounds.end;
  }

  /** Whether the next event exists, but has not been fetched. */
  boolean isStarved() {
    return waiting() == 0 && !isDrained();
  }

  /**
   * Returns a lower bound on the stamps (arrival times) of the events that have not been processed
   * yet. Only for the queue of an input topic.
   */
  long frontier() {
    ReadEvents.Event next = peek(0);
    if (next == null && isDrained()) {
      return requireNonNull(bounds.newest).brokerFrontier();
    }
    long stamp = next == null ? bounds.lastStamp : ArrivalPosition.stampOf(next);
    return bounds.preloadEnd > 0 && position() < bounds.preloadEnd
        ? ArrivalPosition.preloaded(stamp)
        : stamp;
  }

  long lag() {
    return Math.max(0, bounds.end - committed);
  }

  /**
   * Returns whether more events may be fetched. {@code maxBytes} is this input's share of the
   * memory for fetched events.
   */
  boolean hasRoom(int maxBytes) {
    return (mustFetchAll() || (waiting() <= 2 * MAX_FETCH_EVENTS && events.sizeBytes() < maxBytes))
        && !bounds.gap
        && !source.activeTask().isParked();
  }

  /**
   * Whether this queue must be fetched even if its buffer is full. That applies to a repartition
   * queue whose buffered events wait for an earlier event, because the earlier event may be
   * anywhere further on in the queue. {@link SourceMerger.SourceThrottle} limits the length of such
   * a queue.
   */
  private boolean mustFetchAll() {
    return blocked && source.activeTask().name().isPartition();
  }

  ReadEvents.Cursor cursor(int maxBytes) {
    long room = mustFetchAll() ? maxBytes : maxBytes - events.sizeBytes();
    TaskName task = source.activeTask().name();
    return new ReadEvents.Cursor(
        source.name(),
        task.isPartition(),
        task.number(),
        events.end(),
        bounds.gap ? 0 : committed,
        hasRoom(maxBytes) ? MAX_FETCH_EVENTS : 0,
        (int) Math.max(1, Math.min(room, MAX_FETCH_BYTES)));
  }

  /**
   * Adds the events and offsets that a fetch response has for this queue.
   *
   * @param committedBatch the last batch that was committed when the request was sent
   */
  void add(ReadEvents.Page page, BrokerProgress progress, long committedBatch) {
    events.add(page);
    long next = events.end();
    bounds.first = page.first();
    bounds.end = page.end();
    if (bounds.preloadEnd == UNKNOWN) {
      bounds.preloadEnd = page.end();
    }
    bounds.gap = next < page.first() || next > page.end();
    bounds.newest = progress;
    if (page.events().count() > 0) {
      bounds.lastStamp = ArrivalPosition.stampOf(page.events().get(page.events().count() - 1));
    }
    if (ownEnd == UNKNOWN && committedBatch >= lastWrittenIn) {
      ownEnd = page.end();
    }
  }

  /** Whether an event can be passed in memory without overtaking an event in the queue. */
  boolean hasCaughtUp() {
    return position() >= ownEnd;
  }

  boolean needsFetchResponse() {
    return ownEnd == UNKNOWN && !source.activeTask().isParked();
  }

  /** Records that this task runner has written to the queue in the given batch. */
  void writtenIn(long batchNumber) {
    ownEnd = UNKNOWN;
    lastWrittenIn = batchNumber;
  }

  /**
   * Discards the progress that earlier fetch responses reported. Called when the task runner's set
   * of tasks has changed, or the position has jumped.
   */
  void resetWatermarks() {
    ownEnd = UNKNOWN;
    bounds.fetched.clear();
    bounds.newest = null;
  }

  /**
   * Moves a position that lies outside the queue to the queue's first offset or end offset,
   * whichever is nearer.
   */
  void skipGap() {
    restartAt(position < bounds.first ? bounds.first : bounds.end);
  }

  /** Forgets that the events from an offset on have been processed. */
  void restartAtOrBefore(long offset) {
    takenEnd = Math.min(takenEnd, offset);
    restartAt(Math.min(position, offset));
  }

  private void restartAt(long offset) {
    position = offset;
    events = new FetchBuffer(position);
    bounds.gap = false;
    resetWatermarks();
  }

  void undoBatch() {
    skippedTo = 0;
    taken = 0;
  }

  /** Discards the taken events, once the batch can no longer be rolled back. */
  void dropTaken() {
    position = position();
    events.dropFirst(taken);
    taken = 0;
    skippedTo = 0;
  }

  void committed(TaskRow row) {
    committed = row.progress().position(source.key());
  }

  /**
   * Tracks the newest fetch response whose end offset a reader of a queue has reached. The progress
   * that a response reports applies only from then on. Not thread-safe.
   */
  private static final class ReachedResponse {
    private @Nullable BrokerProgress reached;
    private @Nullable BrokerProgress next;
    private long nextEnd;

    /**
     * Returns the newest response whose end offset the position has reached, or null if there is
     * none. Under load, the newest end offset is always ahead of the reader. One older response is
     * therefore remembered until the reader reaches its end offset.
     */
    @Nullable BrokerProgress at(long position, @Nullable BrokerProgress newest, long newestEnd) {
      if (newest != null && position >= newestEnd) {
        reached = newest;
        next = null;
      } else if (next == null || position >= nextEnd) {
        reached = next == null ? reached : next;
        next = newest;
        nextEnd = newestEnd;
      }
      return reached;
    }

    void clear() {
      reached = null;
      next = null;
    }
  }
}
