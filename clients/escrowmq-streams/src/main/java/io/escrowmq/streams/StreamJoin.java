package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.internal.EventTimeSource;
import io.escrowmq.streams.internal.KeySlots;
import io.escrowmq.streams.internal.StepNames;
import io.escrowmq.streams.internal.TopologyNode;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Joins two streams. Each event is kept in the store, sorted by event time, while a match may still
 * arrive. In a left or outer join, an additional marker records that an event has no match yet; an
 * event that still has the marker when it expires is joined with null.
 */
final class StreamJoin<V, T, R> {
  private static final int LEFT = 0;
  private static final int RIGHT = 1;

  /**
   * The {@link StateSlot#group} of the markers for unmatched events is this number plus {@link
   * #LEFT} or {@link #RIGHT}.
   */
  private static final int UNMATCHED = 2;

  private static final byte[] NOTHING = {};

  private final KeyedNode<?, V> left;
  private final KeyedNode<?, T> right;
  private final long fromMs;
  private final long toMs;
  private final Kind kind;
  private final BiPredicate<V, T> condition;
  private final BiFunction<@Nullable V, @Nullable T, R> joiner;
  private final StateStore store;
  private final StreamNode<R> results;

  /**
   * The grace period of each side when the application first started. The due times of stored
   * timers are computed with these periods.
   */
  private volatile List<Long> firstGraceMs;

  /**
   * The kinds of joins. Their texts are part of state signatures, which brokers store and compare
   * at each start, so the texts must never change.
   */
  enum Kind {
    INNER("join"),
    LEFT("left join"),
    OUTER("outer join");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    boolean hasResult(boolean hasLeft, boolean hasRight) {
      return switch (this) {
        case INNER -> hasLeft && hasRight;
        case LEFT -> hasLeft;
        case OUTER -> hasLeft || hasRight;
      };
    }

    @Override
    public String toString() {
      return text;
    }
  }

  /**
   * The definition of a join.
   *
   * @param store the store's name, or null to name the store after the inputs
   */
  record Definition(@Nullable String store, Kind kind, JoinWindow window) {}

  /** Adapts the function of an inner join, which always has both values. */
  static <V, T, R> BiFunction<@Nullable V, @Nullable T, R> ofBoth(BiFunction<V, T, R> joiner) {
    return (value, other) -> joiner.apply(requireNonNull(value), requireNonNull(other));
  }

  /** Adapts the function of a left join, which always has the left value. */
  static <V, T, R> BiFunction<@Nullable V, @Nullable T, R> ofLeft(
      BiFunction<V, @Nullable T, R> joiner) {
    return (value, other) -> joiner.apply(requireNonNull(value), other);
  }

  StreamJoin(
      KeyedNode<?, V> left,
      KeyedNode<?, T> right,
      Definition definition,
      BiPredicate<V, T> condition,
      BiFunction<@Nullable V, @Nullable T, R> joiner,
      Format<R> values) {
    TopologyGraph graph = left.graph;
    requireJoinable(left, right);
    this.left = left;
    this.right = right;
    this.fromMs = definition.window().from().toMillis();
    this.toMs = definition.window().to().toMillis();
    this.kind = definition.kind();
    this.condition = requireNonNull(condition, "condition");
    this.joiner = joiner;
    this.firstGraceMs = List.of(graceMs(LEFT), graceMs(RIGHT));
    String name = definition.store() != null ? definition.store() : generatedName();
    String how =
        "%s %s, grace %s and %s"
            .formatted(
                kind,
                definition.window(),
                Duration.ofMillis(graceMs(LEFT)),
                Duration.ofMillis(graceMs(RIGHT)));
    graph.registerName(name, how + ", of " + left.step.name() + " and " + right.step.name(), false);
    this.store =
        StateStore.ofSlots(name, state -> Math.min(dueMs(state, LEFT), dueMs(state, RIGHT)));
    TopologyNode node = graph.node(how, left.node, right.node);
    this.results = new StreamNode<>(graph, node, values, EventTimeSource.behind(name, delayMs()));
    follow(LEFT, left, node);
    follow(RIGHT, right, node);
    graph.add(
        new CompiledTopology.TimerStep(
            store,
            List.of(left.step.name(), right.step.name()),
            (state, context) -> expire(context, true),
            (state, context) -> expire(context, false),
            kind == Kind.INNER ? CompiledTopology.TimerStep.NO_RESULTS : delayMs() + 1));
    graph
        .compatibility()
        .allowOtherGrace(
            name,
            first -> {
              firstGraceMs = first;
              graph.shift(name, shiftMs(), delayMs());
            });
  }

  private static void requireJoinable(KeyedNode<?, ?> left, KeyedNode<?, ?> right) {
    left.graph.requireOwn(right.graph);
    KeyedNode.requireSameKeys(left.keys, right.keys);
    left.requireNoDeletions();
    right.requireNoDeletions();
    left.requireArrivalOrder();
    right.requireArrivalOrder();
    if (left.step.equals(right.step)) {
      throw new IllegalArgumentException(
          "a keyed stream cannot be joined with itself; call keyBy twice, and join the two"
              + " results");
    }
  }

  private String generatedName() {
    String name =
        StepNames.of(
            kind.toString().replace(' ', '-'), left.step.name() + "--" + right.step.name());
    left.graph.compatibility().unnamedJoin(name);
    return name;
  }

  Stream<R> results() {
    return results;
  }

  private <E> void follow(int side, KeyedNode<?, E> input, TopologyNode node) {
    CompiledTopology.Sink<E> late = input.whenLate(input.lateness.topic(), store.name(), node);
    input.step.followWithJoin(
        store,
        (value, context) -> {
          KeySlots key = new KeySlots(store, context);
          if (context.timeMs() + graceMs(side) - shiftMs() < key.watermark()) {
            late.accept(value, context);
          } else if (!RepartitionStep.hasNullKey(context)) {
            add(key, side, input.values().encode(value));
          } else if (hasResultAlone(side)) {
            results.accept(unmatched(side, input.values().encode(value)), context);
          }
        });
  }

  private long graceMs(int side) {
    return (side == LEFT ? left : right).lateness.graceMs();
  }

  /**
   * Returns the change of the grace period since the application's first start. The larger change
   * of the two sides applies, so that no event is deleted too early.
   */
  private long shiftMs() {
    return Math.max(
        graceMs(LEFT) - firstGraceMs.get(LEFT), graceMs(RIGHT) - firstGraceMs.get(RIGHT));
  }

  /** Returns how long a side's events are buffered: until any matching event would be late. */
  private long retentionMs(int side) {
    return Math.max(0, side == LEFT ? toMs : -fromMs) + firstGraceMs.get(1 - side);
  }

  private long delayMs() {
    return Math.max(retentionMs(LEFT), retentionMs(RIGHT));
  }

  private long dueMs(KeyState state, int side) {
    return KeySlots.due(state, side, retentionMs(side) + 1);
  }

  private boolean hasResultAlone(int side) {
    return kind.hasResult(side == LEFT, side == RIGHT);
  }

  private void add(KeySlots key, int side, byte[] value) {
    ProcessingContext context = key.context();
    StateSlot own = key.append(side, value);
    Map<StateSlot, byte[]> partners = new TreeMap<>(partners(key, 1 - side));
    boolean matched = false;
    for (Map.Entry<StateSlot, byte[]> partner : partners.entrySet()) {
      V first = StandardFormats.decoded(left.values(), side == LEFT ? value : partner.getValue());
      T second = StandardFormats.decoded(right.values(), side == LEFT ? partner.getValue() : value);
      if (condition.test(first, second)) {
        // A pair has the later of its two event times.
        context.at(
            Math.max(context.timeMs(), partner.getKey().first()),
            joiner.apply(first, second),
            results);
        removeMarker(key, partner.getKey());
        matched = true;
      }
    }
    if (!matched && hasResultAlone(side)) {
      key.put(unmatchedMarker(own), NOTHING);
    }
  }

  /** Calls the joiner with an event of the given side that has no match. */
  private R unmatched(int side, byte[] value) {
    return side == LEFT
        ? joiner.apply(StandardFormats.decoded(left.values(), value), null)
        : joiner.apply(null, StandardFormats.decoded(right.values(), value));
  }

  private NavigableMap<StateSlot, byte[]> partners(KeySlots key, int side) {
    long timeMs = key.context().timeMs();
    return key.state()
        .between(
            StateSlot.before(side, side == RIGHT ? timeMs + fromMs : timeMs - toMs),
            StateSlot.after(side, side == RIGHT ? timeMs + toMs : timeMs - fromMs));
  }

  private static StateSlot unmatchedMarker(StateSlot event) {
    return new StateSlot(UNMATCHED + event.group(), event.first(), event.second());
  }

  /** Returns true if the event was marked as unmatched. */
  private static boolean removeMarker(KeySlots key, StateSlot event) {
    boolean marked = key.state().get(unmatchedMarker(event)) != null;
    if (marked) {
      key.put(unmatchedMarker(event), null);
    }
    return marked;
  }

  private void expire(ProcessingContext context, boolean emitUnmatched) {
    KeySlots key = new KeySlots(store, context);
    int side = dueMs(key.state(), LEFT) <= dueMs(key.state(), RIGHT) ? LEFT : RIGHT;
    StateSlot first = requireNonNull(key.state().first(side));
    byte[] value = key.remove(first);
    if (removeMarker(key, first) && emitUnmatched) {
      context.at(first.first(), unmatched(side, value), results);
    }
  }
}
