package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import org.jspecify.annotations.Nullable;

/**
 * The event or timer in hand, and all that steps can do about it. Nothing of it counts before the
 * steps have returned. For one thread.
 */
public final class Work {
  /** Times lie within some 30,000 years of 1970, so that no sum of them overflows. */
  public static final long MOST_MS = 1_000_000_000_000_000L;

  private final Cycle cycle;
  private final Task task;
  private final Handed.Origin origin;
  private final long arrivedMs;
  private @Nullable Key key;

  /** The one that was looked at last. */
  private @Nullable KeyState state;

  private String orderingKey = "";
  private long timeMs;
  private String step;

  /** The event time that it tells of its source, if any. */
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

  /** The event time. */
  public long timeMs() {
    return timeMs;
  }

  /** Passes a value on with another event time. */
  public <V> void at(long otherMs, V value, Program.Sink<V> next) {
    if (otherMs > MOST_MS || otherMs < -MOST_MS) {
      throw new IllegalArgumentException(
          "no event happens " + otherMs + " ms from 1970: is the unit right?");
    }
    long before = timeMs;
    timeMs = otherMs;
    next.accept(value, this);
    timeMs = before;
  }

  /** The event time is what its queue has reached. */
  public void tellTime() {
    toldMs = Math.max(toldMs, timeMs);
  }

  /** The topic of the message, in a task that reads one. */
  public String topic() {
    return task.name().topic();
  }

  /** The ordering key of the message, in a task that reads a topic; empty if it has none. */
  public String orderingKey() {
    return orderingKey;
  }

  /** In a partition. */
  public Key key() {
    return requireNonNull(key);
  }

  /** What a store has of the key. */
  public KeyState state(Store store) {
    step = store.name();
    state = task.part(store).state(key());
    key = state.key; // that one knows its text already
    return state;
  }

  /** Changes a slot; null deletes it. */
  public void put(Store store, KeyState state, Slot slot, byte @Nullable [] value) {
    cycle.state.set(task.part(store), state, slot, value);
  }

  /**
   * What is due until then is closed, whether its timer has had its turn or not; very low if time
   * has not begun.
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
   * Sends a row of a table, in place of what the cycle has sent of it so far.
   *
   * @param window prints what follows the key
   */
  public void sendLatest(String topic, Store table, Object window, byte[] body) {
    if (key().text().isEmpty()) {
      throw new IllegalArgumentException(
          "the key of a table in a topic is its ordering key, and this one is no text without control characters");
    }
    cycle.outputs.addLatest(
        new Outputs.Latest(topic, table, key(), window),
        state == null ? null : state.changed,
        timeMs,
        body);
  }

  /** Passes a value to the partition of a key. */
  public void handOver(String to, Key its, Object value) {
    cycle.handOver(to, new Handed(its, value, null, timeMs, arrivedMs, origin));
  }

  void handOver(String to, Key its, long itsTimeMs, byte[] bytes) {
    cycle.handOver(to, new Handed(its, null, bytes, itsTimeMs, arrivedMs, origin));
  }

  /** Where it is, or has failed. */
  String step() {
    return step;
  }

  /** All steps have returned. */
  void done() {
    if (toldMs != Task.NO_TIME) {
      // An event that is dated ahead must not close the windows of all others.
      task.advance(0, Math.min(toldMs, Math.min(arrivedMs, cycle.latestMs)));
      task.now.activeMs = Math.max(Math.min(task.now.activeMs, cycle.nowMs), arrivedMs);
    }
    task.now.late += late ? 1 : 0;
  }
}
