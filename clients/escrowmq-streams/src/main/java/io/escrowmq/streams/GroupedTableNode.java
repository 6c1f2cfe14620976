package io.escrowmq.streams;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.streams.internal.KeySlots;
import io.escrowmq.streams.internal.RowPair;
import io.escrowmq.streams.internal.StepNames;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateKey;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Regroups a table. Each aggregate stores the group and the value that it last added for each row,
 * so the subtraction is right even after the grouping function has changed.
 */
record GroupedTableNode<K, G, V>(
    TableNode<K, V> table, BiFunction<K, V, @Nullable G> group, Format<G> groups)
    implements GroupedTable<G, V> {

  @Override
  public Table<G, Long> count(String store) {
    return fold(
        store, new Functions<>("count", 0L, (n, row) -> n + 1, (n, row) -> n - 1, Format.longs()));
  }

  @Override
  public Table<G, Long> sum(String store, ToLongFunction<V> number) {
    return fold(
        store,
        new Functions<>(
            "sum",
            0L,
            (sum, row) -> Math.addExact(sum, number.applyAsLong(row)),
            (sum, row) -> Math.subtractExact(sum, number.applyAsLong(row)),
            Format.longs()));
  }

  @Override
  public <A> Table<G, A> aggregate(
      String store,
      A first,
      BiFunction<A, V, A> add,
      BiFunction<A, V, A> subtract,
      Format<A> values) {
    return fold(store, new Functions<>("aggregate", first, add, subtract, values));
  }

  private record Functions<V, A>(
      String kind,
      A first,
      BiFunction<A, V, A> add,
      BiFunction<A, V, A> subtract,
      Format<A> values) {}

  /**
   * Adds the steps that maintain one aggregate for each group. The stored value of a group is the
   * number of table rows in the group, followed by the accumulator.
   */
  private <A> Table<G, A> fold(String name, Functions<V, A> functions) {
    TopologyGraph graph = table.graph();
    String kind = functions.kind() + " of groups";
    RepartitionStep<byte[]> step =
        graph.internalStep(name, kind + " of " + table.name(), table.eventTimeSource());
    graph.compatibility().derivesFrom(name, List.of(table.name()));
    TableRows<G, A> rows =
        new TableRows<>(
            step,
            StateStore.ofValues(name),
            groups,
            stored -> {
              ByteReader in = new ByteReader(stored);
              in.number();
              return StandardFormats.decoded(functions.values(), in.rest());
            });
    byte[] empty =
        new ByteWriter().number(0).raw(functions.values().encode(functions.first())).toArray();
    step.follow(
        rows.store,
        (change, context) -> {
          byte[] stored = rows.current(context);
          rows.put(
              updated(stored == null ? empty : stored, RowPair.of(change), functions), context);
        });
    StateStore added = StateStore.ofValues(StepNames.of("rows", name));
    graph.registerName(added.name(), "rows in the groups of " + name, false);
    table.listen(
        added, (window, value, context) -> regroup(new KeySlots(added, context), name, value));
    return TableNode.of(
        graph.node(kind + " " + name, table.node()), graph, rows, functions.values());
  }

  private void regroup(KeySlots row, String step, @Nullable V value) {
    ProcessingContext context = row.context();
    byte[] stored = row.state().get(StateSlot.ONLY);
    // Each pair is a group's key and the row's value.
    RowPair before = stored == null ? RowPair.EMPTY : RowPair.of(stored);
    G key = value == null ? null : group.apply(table.key(context), value);
    RowPair after =
        value == null || key == null
            ? RowPair.EMPTY
            : new RowPair(
                Optional.of(groups.encode(key)), Optional.of(table.values().encode(value)));
    row.put(StateSlot.ONLY, after.first().isEmpty() ? null : after.bytes());
    Optional<StateKey> from = before.first().map(StateKey::new);
    Optional<StateKey> to = after.first().map(StateKey::new);
    if (from.equals(to)) {
      to.ifPresent(it ->
          context.repartition(step, it, new RowPair(before.second(), after.second()).bytes()));
    } else {
      from.ifPresent(it ->
          context.repartition(step, it, new RowPair(before.second(), Optional.empty()).bytes()));
      to.ifPresent(it ->
          context.repartition(step, it, new RowPair(Optional.empty(), after.second()).bytes()));
    }
  }

  /**
   * Returns a group's new stored value, after subtracting a row's old value (the pair's first
   * element) and adding its new value (the second). Returns null if the group has no rows left.
   */
  private <A> byte @Nullable [] updated(byte[] stored, RowPair change, Functions<V, A> functions) {
    ByteReader in = new ByteReader(stored);
    long count = in.number();
    A total = StandardFormats.decoded(functions.values(), in.rest());
    if (change.first().isPresent()) {
      if (--count < 0) {
        throw new IllegalStateException(
            "a row leaves an empty group, because the event that added the row was skipped or is"
                + " a dead letter");
      }
      total = applied(functions.subtract(), total, change.first().get());
    }
    if (change.second().isPresent()) {
      count++;
      total = applied(functions.add(), total, change.second().get());
    }
    return count == 0
        ? null
        : new ByteWriter().number(count).raw(functions.values().encode(total)).toArray();
  }

  private <A> A applied(BiFunction<A, V, A> function, A total, byte[] row) {
    return StandardFormats.requirePresent(
        function.apply(total, StandardFormats.decoded(table.values(), row)),
        "the result of aggregate");
  }
}
