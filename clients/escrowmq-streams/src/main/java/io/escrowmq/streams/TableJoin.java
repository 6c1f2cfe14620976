package io.escrowmq.streams;

import io.escrowmq.streams.internal.EventTimeSource;
import io.escrowmq.streams.internal.ForeignKeyIndex;
import io.escrowmq.streams.internal.ForeignKeyMerger;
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
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Joins two tables. The join copies the rows of both into stores of its own, so its steps share no
 * state with earlier steps, and a table can be joined with a table that is computed from it.
 */
record TableJoin<K, V, T, R>(
    String name,
    StreamJoin.Kind kind,
    TableNode<K, V> left,
    TableNode<?, T> right,
    BiFunction<@Nullable V, @Nullable T, R> joiner,
    Format<R> values) {
  private static final StateSlot LEFT = new StateSlot(0, 0, 0);
  private static final StateSlot RIGHT = new StateSlot(1, 0, 0);
  private static final byte[] NOTHING = {};

  TableJoin {
    left.graph().requireOwn(right.graph());
    left.graph().compatibility().derivesFrom(name, List.of(left.name(), right.name()));
  }

  /** Joins the rows that have equal keys. */
  Table<K, R> byKey() {
    KeyedNode.requireSameKeys(left.rows().keys, right.rows().keys);
    RepartitionStep<byte[]> step = resultStep(kind + " of tables", bothTimes());
    StateStore sides = StateStore.ofSlots(StepNames.of("sides", name), it -> StateStore.NEVER);
    left.graph().registerName(sides.name(), "sides of " + name, false);
    TableRows<K, R> rows = resultRows(step);
    // A change is sent as a pair. The first element is a marker that is present only for the left
    // table, and the second element is the new row.
    left.listen((window, value, context) ->
        context.repartition(
            name, context.key(), new RowPair(Optional.of(NOTHING), left.encoded(value)).bytes()));
    right.listen((window, value, context) ->
        context.repartition(
            name, context.key(), new RowPair(Optional.empty(), right.encoded(value)).bytes()));
    step.follow(
        sides,
        (bytes, context) -> {
          RowPair change = RowPair.of(bytes);
          KeySlots key = new KeySlots(sides, context);
          StateSlot side = change.first().isPresent() ? LEFT : RIGHT;
          if (change.second().isPresent() || key.state().get(side) != null) {
            key.put(side, change.second().orElse(null));
            rows.put(
                joined(
                    new RowPair(
                        Optional.ofNullable(key.state().get(LEFT)),
                        Optional.ofNullable(key.state().get(RIGHT)))),
                context);
          }
        });
    return result(kind + " of tables", rows);
  }

  /** Joins each left row with the right row of its foreign key. */
  Table<K, R> byForeignKey(Function<V, byte @Nullable []> foreignKey) {
    TopologyGraph graph = left.graph();
    String merge = StepNames.of("merge", name);
    EventTimeSource level = bothTimes();
    EventTimeSource responses = left.eventTimeSource();
    for (int i = 0; i < ForeignKeyIndex.LEVELS; i++) {
      ForeignKeyIndex index =
          new ForeignKeyIndex(
              i,
              StateStore.ofSlots(indexStep(i), it -> StateStore.NEVER),
              i + 1 < ForeignKeyIndex.LEVELS ? indexStep(i + 1) : "",
              merge);
      graph
          .internalStep(indexStep(i), "index of " + name, level)
          .follow(
              index.store(),
              (bytes, context) -> index.apply(ForeignKeyIndex.Request.of(bytes), context));
      level = EventTimeSource.behind(indexStep(i), 0);
      responses = responses.and(level);
    }
    ForeignKeyMerger merger = new ForeignKeyMerger(StateStore.ofValues(merge), name);
    graph
        .internalStep(merge, "responses for " + name, responses)
        .follow(
            merger.store(),
            (bytes, context) -> merger.apply(ForeignKeyMerger.Response.of(bytes), context));
    RepartitionStep<byte[]> step =
        resultStep(kind + " by foreign key", EventTimeSource.behind(merge, 0));
    TableRows<K, R> rows = resultRows(step);
    step.follow(rows.store, (pair, context) -> rows.put(joined(RowPair.of(pair)), context));
    sendChanges(foreignKey, new Routes(indexStep(0), merge));
    return result(kind + " by foreign key", rows);
  }

  /**
   * The names of the steps that receive the changes of left rows: {@code index} for a row that has
   * a foreign key, and {@code merge} for a row that has none.
   */
  private record Routes(String index, String merge) {
    void send(
        Optional<StateKey> foreignKey,
        ForeignKeyIndex.Kind kind,
        byte[] left,
        int moves,
        ProcessingContext context) {
      ForeignKeyIndex.Request request =
          new ForeignKeyIndex.Request(kind, context.key().bytes(), left, moves, Optional.empty());
      if (foreignKey.isPresent()) {
        context.repartition(index, foreignKey.get(), request.bytes());
      } else {
        context.repartition(merge, context.key(), request.response(NOTHING));
      }
    }
  }

  private void sendChanges(Function<V, byte @Nullable []> foreignKey, Routes routes) {
    // Each left row's foreign key is stored, so that the row's index entry can be found even after
    // a new version has changed the foreign-key function.
    StateStore indexed = StateStore.ofValues(StepNames.of("keys", name));
    left.graph().registerName(indexed.name(), "foreign keys of " + name, false);
    left.listen(
        indexed,
        (window, value, context) -> {
          Optional<byte[]> key =
              Optional.ofNullable(value == null ? null : foreignKey.apply(value));
          KeySlots row = new KeySlots(indexed, context);
          sendChange(row, key.map(StateKey::new), left.encoded(value), routes);
          row.put(
              StateSlot.ONLY, value == null ? null : new RowPair(key, Optional.empty()).bytes());
        });
    right.listen((window, value, context) ->
        context.repartition(
            routes.index(),
            context.key(),
            ForeignKeyIndex.Request.ofRight(right.encoded(value)).bytes()));
  }

  private static void sendChange(
      KeySlots row, Optional<StateKey> to, Optional<byte[]> value, Routes routes) {
    ProcessingContext context = row.context();
    byte[] stored = row.state().get(StateSlot.ONLY);
    if (stored == null) {
      value.ifPresent(it -> routes.send(to, ForeignKeyIndex.Kind.ADD, it, 0, context));
      return;
    }
    Optional<StateKey> from = RowPair.of(stored).first().map(StateKey::new);
    if (value.isPresent() && from.equals(to)) {
      routes.send(to, ForeignKeyIndex.Kind.UPDATE, value.get(), 0, context);
    } else {
      routes.send(from, ForeignKeyIndex.Kind.REMOVE, NOTHING, value.isPresent() ? 1 : 0, context);
      value.ifPresent(it -> routes.send(to, ForeignKeyIndex.Kind.ADD, it, -1, context));
    }
  }

  private String indexStep(int level) {
    return StepNames.of("index" + level, name);
  }

  private EventTimeSource bothTimes() {
    return left.eventTimeSource().and(right.eventTimeSource());
  }

  private RepartitionStep<byte[]> resultStep(String how, EventTimeSource time) {
    return left.graph().internalStep(name, how + " " + left.name() + " and " + right.name(), time);
  }

  private TableRows<K, R> resultRows(RepartitionStep<byte[]> step) {
    TableRows<K, R> rows =
        new TableRows<>(
            step,
            StateStore.ofValues(name),
            left.rows().keys,
            it -> StandardFormats.decoded(values, it));
    step.use(rows.store);
    return rows;
  }

  private Table<K, R> result(String how, TableRows<K, R> rows) {
    return TableNode.of(
        left.graph().node(how + " " + name, left.node(), right.node()), left.graph(), rows, values);
  }

  /** Returns the serialized result for a left and a right row, or null if there is none. */
  private byte @Nullable [] joined(RowPair pair) {
    if (!kind.hasResult(pair.first().isPresent(), pair.second().isPresent())) {
      return null;
    }
    R result =
        joiner.apply(
            pair.first().map(it -> StandardFormats.decoded(left.values(), it)).orElse(null),
            pair.second().map(it -> StandardFormats.decoded(right.values(), it)).orElse(null));
    return values.encode(StandardFormats.requirePresent(result, "the result of a join"));
  }
}
