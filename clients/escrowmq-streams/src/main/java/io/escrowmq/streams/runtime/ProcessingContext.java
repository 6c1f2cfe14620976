package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The current event or timer, and the operations that steps can perform for it. The operations are
 * undone if any step throws. Not thread-safe.
 */
public final class ProcessingContext {
  /** Times must be within about 30,000 years of 1970, so that sums of times cannot overflow. */
  public static final long MAX_TIME_MS = 1_000_000_000_000_000L;

  private final CommitBatch commitBatch;
  private final ActiveTask task;
  private final RepartitionedEvent.Origin origin;
  private final ArrivalPosition arrival;
  private @Nullable StateKey key;
  private @Nullable WatermarkTimeline timeline;

  /** The most recently accessed state. */
  private @Nullable KeyState state;

  /**
   * The input message. Null if the task is a partition, which processes repartitioned events and
   * timers.
   */
  private ReadEvents.@Nullable Event message;

  private long timeMs;
  private String step;

  /** The event time that this event contributes to its source's watermark, if any. */
  private long sourceTimeMs = ActiveTask.NO_TIME;

  private boolean late;
  private int unmatched;

  ProcessingContext(
      CommitBatch commitBatch,
      ActiveTask task,
      RepartitionedEvent.Origin origin,
      long timeMs,
      ArrivalPosition arrival,
      String step) {
    this.commitBatch = commitBatch;
    this.task = task;
    this.origin = origin;
    this.timeMs = timeMs;
    this.arrival = arrival;
    this.step = step;
  }

  ProcessingContext withKey(StateKey eventKey, @Nullable WatermarkTimeline watermarks) {
    timeline = watermarks;
    key = eventKey;
    return this;
  }

  ProcessingContext withMessage(ReadEvents.Event event) {
    message = event;
    commitBatch.slice.begin(task.current.sentResults);
    return this;
  }

  /** Returns the event time. */
  public long timeMs() {
    return timeMs;
  }

  /** Forwards a value with a different event time. */
  public <V> void at(long otherMs, V value, CompiledTopology.Sink<V> next) {
    if (otherMs > MAX_TIME_MS || otherMs < -MAX_TIME_MS) {
      throw new IllegalArgumentException(
          "an event time of "
              + otherMs
              + " ms from 1970 is out of range; check the unit of the timestamp");
    }
    long before = timeMs;
    timeMs = otherMs;
    next.accept(value, this);
    timeMs = before;
  }

  /**
   * Forwards a result to stateless steps. If they fail and the poison policy is not {@code PARK},
   * only that result is skipped or becomes a dead letter, and the current event continues.
   */
  public <V> void isolate(
      String name, V value, Function<V, byte[]> encoder, CompiledTopology.Sink<V> next) {
    InstanceSettings.PoisonPolicy policy = commitBatch.poisonPolicy();
    // A resent result needs no isolation: it arrives as an input message, so a failure makes that
    // message a dead letter again.
    if (policy == InstanceSettings.PoisonPolicy.PARK || message != null) {
      next.accept(value, this);
      return;
    }
    long resultMs = timeMs;
    Throwable cause = commitBatch.attemptResult(() -> at(resultMs, value, next));
    timeMs = resultMs;
    if (cause != null) {
      Commit.Letter letter =
          policy == InstanceSettings.PoisonPolicy.SKIP
              ? null
              : new Commit.Letter(
                  origin.task(),
                  origin.number(),
                  RepartitionedEvent.route(
                      name + CompiledTopology.RESULT_ROUTE_SUFFIX, timeMs, key()),
                  encoder.apply(value),
                  PoisonPillHandler.describe(cause));
      commitBatch.outputBuffer.add(
          new OutputBuffer.FailedResult(new CommitBatch.Failure(name, cause), letter));
    }
  }

  /**
   * Records the current event time, which advances the watermark of the input queue when the event
   * succeeds.
   */
  public void recordSourceTime() {
    sourceTimeMs = Math.max(sourceTimeMs, timeMs);
  }

  /** Returns the message's topic. Only for a task that reads a topic. */
  public String topic() {
    return task.name().topic();
  }

  /**
   * Returns the message's ordering key, or an empty string if it has none. Only for a task that
   * reads a topic.
   */
  public String orderingKey() {
    return message == null ? "" : message.key();
  }

  /**
   * Returns the input message. Only for a task that reads a topic. The message has properties only
   * if {@code CompiledTopology.Source.usesProperties} is true for the topic.
   */
  public ReadEvents.Event message() {
    return requireNonNull(message);
  }

  /** Returns the time at which the message that caused the event was stored. */
  private long arrivedMs() {
    return message != null ? message.storedMs() : arrivalMs();
  }

  /**
   * Returns the key of the current event or timer. Must not be called before the event has been
   * repartitioned.
   */
  public StateKey key() {
    return requireNonNull(key);
  }

  /** Returns the current key's state in a store. */
  public KeyState state(StateStore store) {
    if (state != null && step.equals(store.name())) {
      return state;
    }
    step = store.name();
    state = task.storePartition(store).state(key());
    key = state.key; // The state's own key object may already have its text cached.
    return state;
  }

  /** Sets a slot's value. Null deletes the slot. */
  public void put(StateStore store, KeyState state, StateSlot slot, byte @Nullable [] value) {
    commitBatch.state.set(task.storePartition(store), state, slot, value);
  }

  /** Returns the store time of the input message that caused the event; the same in each replay. */
  public long arrivalMs() {
    return ArrivalPosition.toMs(arrival.stamp());
  }

  /**
   * Returns the store's watermark at the event's arrival. Anything due by that time counts as
   * closed, even if its timer has not fired yet. The value is very low if no watermark has been
   * set.
   */
  public long watermark(StateStore store) {
    int index = commitBatch.watermarkOf(store.name());
    return task.closedMs(index, requireNonNull(timeline).at(arrival.stamp())[index]);
  }

  /** Counts the event as late. */
  public void late() {
    late = true;
  }

  /** Counts an event for which a join has found no row in its table. */
  public void countUnmatched() {
    unmatched++;
  }

  /** Whether the input message is read for the second time, to fill a new store. */
  public boolean isReloaded() {
    return origin.number() < task.reload.end();
  }

  /** Whether a store has received the input message before the reload of its table. */
  public boolean isKnownTo(String store) {
    return task.reload.hasReceived(store, origin.number());
  }

  /** Sends a result to a topic, with the event's key as the ordering key. */
  public void send(String topic, byte[] body) {
    send(topic, null, "", body);
  }

  /**
   * Sends a result with metadata.
   *
   * @param orderingKey the ordering key; empty for none, or null for the event's own key
   * @param properties the tag, keys and user properties in their stored text form
   */
  public void send(String topic, @Nullable String orderingKey, String properties, byte[] body) {
    if (!isInSlice()) {
      return;
    }
    StateKey own = orderingKey == null ? key : null;
    String text = orderingKey != null ? orderingKey : own == null ? orderingKey() : own.text();
    int queue = own != null ? own.queue() : text.isEmpty() ? task.name().number() : text.hashCode();
    commitBatch.outputBuffer.add(
        new Commit.Output(topic, false, queue, text, timeMs, body, properties));
    endSliceIfFull(false);
  }

  private boolean isInSlice() {
    return message == null || commitBatch.slice.includesNext();
  }

  private void endSliceIfFull(boolean inMemory) {
    if (message != null) {
      commitBatch.cutSlice(inMemory);
    }
  }

  /**
   * Sends a table row, replacing any earlier value of the row in this batch.
   *
   * @param window the row's window, or an empty string for none; its {@code toString()} is appended
   *     to the ordering key
   */
  public void sendLatest(String topic, StateStore table, Object window, byte[] body) {
    if (key().text().isEmpty() && key().bytes().length > 0) {
      throw new IllegalArgumentException(
          "a table's key becomes the ordering key in a topic, so it must be UTF-8 text"
              + " without control characters");
    }
    commitBatch.outputBuffer.addLatest(
        new OutputBuffer.OutputRow(topic, table, key(), window),
        state == null ? null : state.changedKey,
        timeMs,
        body);
  }

  /** Sends a value to the partition of a key. */
  public void repartition(String to, StateKey eventKey, Object value) {
    if (isInSlice()) {
      endSliceIfFull(
          commitBatch.repartition(
              to, new RepartitionedEvent(eventKey, value, null, timeMs, arrival, origin)));
    }
  }

  void repartition(String to, StateKey eventKey, long eventTimeMs, byte[] bytes) {
    commitBatch.repartition(
        to, new RepartitionedEvent(eventKey, null, bytes, eventTimeMs, arrival, origin));
  }

  /** Returns the step that is running or has failed. */
  String step() {
    return step;
  }

  /** Updates the task's watermark and its count of late events, after all steps have succeeded. */
  void done() {
    if (message != null) {
      task.current.sentResults = commitBatch.slice.sentResults();
    }
    if (sourceTimeMs != ActiveTask.NO_TIME && task.current.sentResults == 0 && !isReloaded()) {
      // Cap the watermark at the event's arrival time, so that an event with a future timestamp
      // does not close the windows of all other events.
      long arrivedMs = Math.min(arrivedMs(), commitBatch.nowMs);
      task.advance(0, Math.min(sourceTimeMs, arrivedMs));
      if (task.current.history != null) {
        task.current.history.add(arrival.stamp(), task.current.watermarks[0]);
      }
      task.current.activeMs =
          Math.max(Math.min(task.current.activeMs, commitBatch.nowMs), arrivedMs);
    }
    task.current.unmatched += unmatched;
    task.current.late += late ? 1 : 0;
  }
}
