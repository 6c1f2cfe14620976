package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import java.time.Duration;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Events that have been repartitioned by key.
 */
final class KeyedNode<K, V> extends Aggregating<K, V> implements Keyed<K, V> {
  final Graph graph;
  final Node node;
  final Partitioning<V> step;
  final Format<K> keys;
  final Lateness lateness;

  /**
   * The handling of out-of-order events.
   * @param topic the topic for late events, or empty for none
   */
  record Lateness(long graceMs, String topic) {
    static final Lateness USUAL = new Lateness(WindowRules.USUAL_GRACE_MS, "");
  }

  KeyedNode(Graph graph, Node node, Partitioning<V> step, Format<K> keys, Lateness lateness) {
    this.graph = graph;
    this.node = node;
    this.step = step;
    this.keys = requireNonNull(keys, "the format of keys");
    this.lateness = lateness;
  }

  @Override
  Format<V> values() {
    return step.values();
  }

  /**
   * Returns a sink that counts a late event and sends it to the topic, if there is one.
   */
  Program.Sink<V> whenLate(String topic, Node judge) {
    if (!topic.isEmpty()) {
      graph.node("late to " + graph.output(topic), judge);
    }
    return (value, work) -> {
      work.late();
      if (!topic.isEmpty()) {
        work.send(topic, values().encode(value));
      }
    };
  }

  /**
   * Rejects lateness settings on other steps, where they would be silently ignored: only a stream-stream join applies them.
   */
  private void requireUsual(String instead) {
    if (!lateness.equals(Lateness.USUAL)) {
      throw new IllegalArgumentException(
          "grace and late of keyed events are for a join of two streams; " + instead);
    }
  }

  @Override
  <R> Table<K, R> fold(String name, Fold<V, R> fold) {
    requireUsual("without a window no event is late");
    graph.name(name, fold.kind() + " by " + step.name(), false);
    Store store = Store.ofValues(name);
    TableNode<K, R> table =
        TableNode.ofValues(
            graph,
            graph.node(fold.kind() + " " + name, node),
            keys,
            fold.format(),
            new TableNode.Plain<>(step, store, keys, fold.result()));
    step.follow(
        store,
        (value, work) -> {
          KeyState state = work.state(store);
          byte[] next = fold.adder().add(state.get(Slot.ONLY), value, work.timeMs());
          work.put(store, state, Slot.ONLY, next);
          if (table.isFollowed()) {
            table.changed(null, fold.result().apply(next), work);
          }
        });
    return table;
  }

  @Override
  public Windowed<K, V> window(Windows windows) {
    requireUsual("windows have their own settings");
    return new WindowedNode<>(this, (WindowRules) windows, false, "");
  }

  @Override
  public Keyed<K, V> grace(Duration time) {
    return new KeyedNode<>(
        graph,
        node,
        step,
        keys,
        new Lateness(WindowRules.millis("the grace period", time, 0), lateness.topic()));
  }

  @Override
  public Keyed<K, V> late(String topic) {
    return new KeyedNode<>(graph, node, step, keys, new Lateness(lateness.graceMs(), topic));
  }

  @Override
  public <T, R> Stream<R> join(Table<K, T> table, BiFunction<V, T, R> joiner, Format<R> values) {
    return joinTable(
        table, false, (value, row) -> joiner.apply(value, requireNonNull(row)), values);
  }

  @Override
  public <T, R> Stream<R> leftJoin(
      Table<K, T> table, BiFunction<V, @Nullable T, R> joiner, Format<R> values) {
    return joinTable(table, true, joiner, values);
  }

  private <T, R> Stream<R> joinTable(
      Table<K, T> other, boolean left, BiFunction<V, @Nullable T, R> joiner, Format<R> values) {
    requireUsual("a table is joined in its current state");
    TableNode<K, T> table = (TableNode<K, T>) other;
    graph.requireOwn(table.graph());
    TableNode.Plain<T> rows = table.joinedBy(keys);
    step.waitFor(rows.step());
    StreamNode<R> joined =
        new StreamNode<>(
            graph,
            graph.node(left ? "left join" : "join", node, table.node()),
            values,
            Timing.behind(step.name(), 0));
    step.follow(
        rows.store(),
        (value, work) -> {
          byte[] row = work.state(rows.store()).get(Slot.ONLY);
          if (row != null || left) {
            joined.accept(joiner.apply(value, row == null ? null : rows.read().apply(row)), work);
          }
        });
    return joined;
  }

  @Override
  public <T, R> Stream<R> join(
      Keyed<K, T> other, Duration within, BiFunction<V, T, R> joiner, Format<R> values) {
    return new StreamJoin<V, T, R>(
            this,
            (KeyedNode<K, T>) other,
            within,
            false,
            (value, partner) -> joiner.apply(value, requireNonNull(partner)),
            values)
        .results();
  }

  @Override
  public <T, R> Stream<R> leftJoin(
      Keyed<K, T> other, Duration within, BiFunction<V, @Nullable T, R> joiner, Format<R> values) {
    return new StreamJoin<V, T, R>(this, (KeyedNode<K, T>) other, within, true, joiner, values)
        .results();
  }

  @Override
  public <S, R> Stream<R> process(
      String store, Format<S> states, Processor<K, V, S, R> processor, Format<R> values) {
    requireUsual("a processor gets every event");
    return new Processing<>(this, store, states, processor, values).results();
  }

  static void requireSameKeys(Format<?> one, Format<?> other) {
    if (!one.equals(other)) {
      throw new IllegalArgumentException(
          "the two sides of the join have different formats for their keys, so equal keys" + " might never match; give both the same format");
    }
  }
}
