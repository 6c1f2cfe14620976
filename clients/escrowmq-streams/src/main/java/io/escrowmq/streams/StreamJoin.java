package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import io.escrowmq.streams.runtime.Work;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Joins two streams. Each event is buffered in a slot for its time while a match may still arrive. In a left join, a left event without a match so far has a second slot that marks it as unmatched.
 */
final class StreamJoin<V, T, R> {
  private static final int LEFT = 0;
  private static final int RIGHT = 1;
  private static final int ALONE = 2;
  private static final byte[] NOTHING = {};

  private final KeyedNode<?, V> left;
  private final KeyedNode<?, T> right;
  private final long withinMs;
  private final boolean keepsAlone;
  private final BiFunction<V, @Nullable T, R> joiner;
  private final Store store;
  private final StreamNode<R> results;

  StreamJoin(
      KeyedNode<?, V> left,
      KeyedNode<?, T> right,
      Duration within,
      boolean keepsAlone,
      BiFunction<V, @Nullable T, R> joiner,
      Format<R> values) {
    Graph graph = left.graph;
    graph.requireOwn(right.graph);
    KeyedNode.requireSameKeys(left.keys, right.keys);
    if (left.step.equals(right.step)) {
      throw new IllegalArgumentException(
          "keyed events cannot be joined with themselves; call keyBy twice");
    }
    this.left = left;
    this.right = right;
    this.withinMs = WindowRules.millis("the time between joined events", within, 0);
    this.keepsAlone = keepsAlone;
    this.joiner = joiner;
    String name =
        Graph.nameOf(
            keepsAlone ? "left-join" : "join", left.step.name() + "--" + right.step.name());
    String how =
        "%s within %s, grace %s and %s"
            .formatted(
                keepsAlone ? "left join" : "join",
                within,
                Duration.ofMillis(left.lateness.graceMs()),
                Duration.ofMillis(right.lateness.graceMs()));
    graph.name(name, how + ", of " + left.step.name() + " and " + right.step.name(), false);
    this.store = Store.ofSlots(name, state -> Math.min(dueMs(state, LEFT), dueMs(state, RIGHT)));
    Node node = graph.node(how, left.node, right.node);
    this.results =
        new StreamNode<>(
            graph, node, values, Timing.behind(name, Math.max(keptMs(LEFT), keptMs(RIGHT))));
    follow(left, node, this::addLeft);
    follow(right, node, this::addRight);
    graph.add(
        new Program.Timed(
            store,
            List.of(left.step.name(), right.step.name()),
            (state, work) -> expire(work, true),
            (state, work) -> expire(work, false)));
  }

  Stream<R> results() {
    return results;
  }

  private <E> void follow(KeyedNode<?, E> side, Node node, BiConsumer<Slots, E> add) {
    Program.Sink<E> late = side.whenLate(side.lateness.topic(), node);
    side.step.follow(
        store,
        (value, work) -> {
          Slots key = new Slots(store, work);
          if (work.timeMs() + side.lateness.graceMs() < key.watermark()) {
            late.accept(value, work);
          } else {
            add.accept(key, value);
          }
        });
  }

  /**
   * Returns how long a side's events are buffered: until any matching event would be late.
   */
  private long keptMs(int side) {
    return withinMs + (side == LEFT ? right : left).lateness.graceMs();
  }

  private long dueMs(KeyState state, int side) {
    return Slots.due(state, side, keptMs(side) + 1);
  }

  private void addLeft(Slots key, V value) {
    Slot own = keep(key, LEFT, left.values().encode(value));
    Map<Slot, byte[]> partners = partners(key, RIGHT);
    partners.forEach((slot, bytes) ->
        emit(key, slot, joiner.apply(value, Formats.decoded(right.values(), bytes))));
    if (keepsAlone && partners.isEmpty()) {
      key.put(alone(own), NOTHING);
    }
  }

  private void addRight(Slots key, T value) {
    keep(key, RIGHT, right.values().encode(value));
    for (Map.Entry<Slot, byte[]> partner : new TreeMap<>(partners(key, LEFT)).entrySet()) {
      emit(
          key,
          partner.getKey(),
          joiner.apply(Formats.decoded(left.values(), partner.getValue()), value));
      if (key.state().get(alone(partner.getKey())) != null) {
        key.put(alone(partner.getKey()), null);
      }
    }
  }

  /**
   * Buffers an event after the others of the same millisecond.
   */
  private static Slot keep(Slots key, int side, byte[] value) {
    long timeMs = key.work().timeMs();
    NavigableMap<Slot, byte[]> same =
        key.state().between(Slot.before(side, timeMs), Slot.behind(side, timeMs));
    Slot slot = new Slot(side, timeMs, same.isEmpty() ? 0 : same.lastKey().second() + 1);
    key.put(slot, value);
    return slot;
  }

  private NavigableMap<Slot, byte[]> partners(Slots key, int side) {
    long timeMs = key.work().timeMs();
    return key.state()
        .between(Slot.before(side, timeMs - withinMs), Slot.behind(side, timeMs + withinMs));
  }

  private static Slot alone(Slot event) {
    return new Slot(ALONE, event.first(), event.second());
  }

  /**
   * A joined pair has the later of its two event times.
   */
  private void emit(Slots key, Slot partner, R result) {
    key.work().at(Math.max(key.work().timeMs(), partner.first()), result, results);
  }

  private void expire(Work work, boolean tells) {
    Slots key = new Slots(store, work);
    int side = dueMs(key.state(), LEFT) <= dueMs(key.state(), RIGHT) ? LEFT : RIGHT;
    Slot first = requireNonNull(key.state().first(side));
    byte[] value = key.remove(first);
    if (side == LEFT && key.state().get(alone(first)) != null) {
      key.put(alone(first), null);
      if (tells) {
        work.at(first.first(), joiner.apply(Formats.decoded(left.values(), value), null), results);
      }
    }
  }
}
