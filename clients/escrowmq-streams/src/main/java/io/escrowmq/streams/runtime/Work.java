package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import org.jspecify.annotations.Nullable;

/**
 * The current event or timer, and the operations that steps can perform for it. No operation takes effect until all steps have returned. Not thread-safe.
 */
public final class Work {
  /**
   * Times must be within about 30,000 years of 1970, so that sums of times cannot overflow.
   */
  public static final long MOST_MS = 1_000_000_000_000_000L;

  private final Cycle cycle;
  private final Task task;
  private final Handed.Origin origin;
  private final long arrivedMs;
  private @Nullable Key key;

  /**
   * The most recently accessed state.
   */
  private @Nullable KeyState state;

  private String orderingKey = "";
  private long timeMs;
  private String step;

  /**
   * The event time that this event contributes to its source's watermark, if any.
   */
  private long toldMs = Task.NO_TIME;

  private boolean late;

  Work(Cycle cycle, Task task, Handed.Origin origin, long timeMs, long arrivedMs, String step) {
    this.cycle = cycle;
    this.task = task;
    this.origin = origin;
    this.timeMs = timeMs;
    this.arrivedMs = arrivedMs;
    this.step = step;
  }

  Work about(Key its) {
    key = its;
    return this;
  }

  Work ordered(String text) {
    orderingKey = text;
    return this;
  }

  /**
   * Returns the event time.
   */
  public long timeMs() {
    return timeMs;
  }

  /**
   * Forwards a value with a different event time.
   */
  public <V> void at(long otherMs, V value, Program.Sink<V> next) {
    if (otherMs > MOST_MS || otherMs < -MOST_MS) {
      throw new IllegalArgumentException(
          "an event time of " + otherMs + " ms from 1970 is out of range: is the unit right?");
    }
    long before = timeMs;
    timeMs = otherMs;
    next.accept(value, this);
    timeMs = before;
  }

  /**
   * Lets the current event time advance the watermark of the source queue.
   */
  public void tellTime() {
    toldMs = Math.max(toldMs, timeMs);
  }

  /**
   * Returns the message's topic. Only for a task that reads a topic.
   */
  public String topic() {
    return task.name().topic();
  }

  /**
   * Returns the message's ordering key, or an empty string if it has none. Only for a task that reads a topic.
   */
  public String orderingKey() {
    return orderingKey;
  }

  /**
   * Returns the current key. Only for a partition.
   */
  public Key key() {
    return requireNonNull(key);
  }

  /**
   * Returns the current key's state in a store.
   */
  public KeyState state(Store store) {
    step = store.name();
    state = task.part(store).state(key());
    key = state.key; // that instance may have its text cached already
    return state;
  }

  /**
   * Sets a slot's value. Null deletes the slot.
   */
  public void put(Store store, KeyState state, Slot slot, byte @Nullable [] value) {
    cycle.state.set(task.part(store), state, slot, value);
  }

  /**
   * Returns the store's watermark. Anything due by that time counts as closed, even if its timer has not fired yet. The value is very low if no watermark has been set.
   */
  public long watermark(Store store) {
    return cycle.routing.reached(task, store);
  }

  /** Counts the event as late. */
  public void late() {
    late = true;
  }

  /** Sends a result. */
  public void send(String topic, byte[] body) {
    String text = key == null ? orderingKey : key.text();
    int queue = key != null ? key.queue() : text.isEmpty() ? task.name().number() : text.hashCode();
    cycle.outputs.add(new Commit.Output(topic, false, queue, text, timeMs, body));
  }

  /**
   * Sends a table row, replacing any earlier value of the row in this batch.
   * @param window its string form is appended to the key
   */
  public void sendLatest(String topic, Store table, Object window, byte[] body) {
    if (key().text().isEmpty()) {
      throw new IllegalArgumentException(
          "a table's key becomes the ordering key in a topic, but this key is not text" + " without control characters");
    }
    cycle.outputs.addLatest(
        new Outputs.Latest(topic, table, key(), window),
        state == null ? null : state.changed,
        timeMs,
        body);
  }

  /**
   * Sends a value to the partition of a key.
   */
  public void handOver(String to, Key its, Object value) {
    cycle.handOver(to, new Handed(its, value, null, timeMs, arrivedMs, origin));
  }

  void handOver(String to, Key its, long itsTimeMs, byte[] bytes) {
    cycle.handOver(to, new Handed(its, null, bytes, itsTimeMs, arrivedMs, origin));
  }

  /**
   * Returns the step that is running or has failed.
   */
  String step() {
    return step;
  }

  /**
   * Called when all steps have returned.
   */
  void done() {
    if (toldMs != Task.NO_TIME) {
      // An event with a future timestamp must not close the windows of all other events.
      task.advance(0, Math.min(toldMs, Math.min(arrivedMs, cycle.latestMs)));
      task.now.activeMs = Math.max(Math.min(task.now.activeMs, cycle.nowMs), arrivedMs);
    }
    task.now.late += late ? 1 : 0;
  }
}
