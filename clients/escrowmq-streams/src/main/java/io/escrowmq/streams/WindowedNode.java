package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.Key;
import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Store;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Events grouped by key and window.
 */
final class WindowedNode<K, V> extends Aggregating<Window<K>, V> implements Windowed<K, V> {
  private final KeyedNode<K, V> keyed;
  private final WindowRules rules;
  private final boolean onlyClosed;
  private final String lateTopic;

  WindowedNode(KeyedNode<K, V> keyed, WindowRules rules, boolean onlyClosed, String lateTopic) {
    this.keyed = keyed;
    this.rules = rules;
    this.onlyClosed = onlyClosed;
    this.lateTopic = lateTopic;
  }

  @Override
  public Windowed<K, V> whenClosed() {
    return new WindowedNode<>(keyed, rules, true, lateTopic);
  }

  @Override
  public Windowed<K, V> late(String topic) {
    return new WindowedNode<>(keyed, rules, onlyClosed, topic);
  }

  @Override
  Format<V> values() {
    return keyed.values();
  }

  @Override
  <R> Table<Window<K>, R> fold(String name, Fold<V, R> wanted) {
    Graph graph = keyed.graph;
    String how = rules + (onlyClosed ? ", when closed" : "");
    graph.name(name, wanted.kind() + " by " + keyed.step.name() + " in " + how, false);
    Fold<V, R> fold =
        rules.kind() == WindowRules.Kind.HOPPING || rules.kind() == WindowRules.Kind.DAYS
            ? wanted
            : wanted.mergeable(values());
    WindowKeeper<V> keeper =
        switch (rules.kind()) {
          case HOPPING, DAYS -> new FixedWindows<>(rules, fold);
          case TRAILING -> new TrailingWindows<>(rules, fold);
          case SESSION -> new SessionWindows<>(rules, fold);
        };
    TableNode<Window<K>, R> table =
        table(
            graph.node(fold.kind() + " " + name + " in " + how, keyed.node),
            Store.ofSlots(name, keeper::dueMs),
            keeper,
            fold);
    Program.Sink<V> late = keyed.whenLate(lateTopic, table.node());
    Store store = table.store();
    WindowKeeper.Results results =
        (window, sofar, work) ->
            table.changed(window, sofar == null ? null : fold.result().apply(sofar), work);
    keyed.step.follow(
        store,
        (value, work) -> {
          if (!keeper.add(
              new Slots(store, work), value, onlyClosed || !table.isFollowed() ? null : results)) {
            late.accept(value, work);
          }
        });
    graph.add(
        new Program.Timed(
            store,
            List.of(keyed.step.name()),
            (state, work) -> keeper.close(new Slots(store, work), onlyClosed ? results : null),
            (state, work) -> keeper.close(new Slots(store, work), null)));
    return table;
  }

  private <R> TableNode<Window<K>, R> table(
      Node node, Store store, WindowKeeper<V> keeper, Fold<V, R> fold) {
    return new TableNode<>(
        keyed.graph,
        node,
        Timing.behind(store.name(), keeper.delayMs()),
        store,
        fold.format(),
        (key, span) -> window(key, requireNonNull(span)),
        window -> new Key(keyed.keys.encode(window.key())),
        state -> {
          Map<Window<K>, R> rows = new LinkedHashMap<>();
          keeper
              .open(state)
              .forEach(
                  (span, sofar) -> rows.put(window(state.key(), span), fold.result().apply(sofar)));
          return rows;
        },
        null,
        new ArrayList<>());
  }

  private Window<K> window(Key key, TableNode.Span span) {
    return new Window<>(
        Formats.decoded(keyed.keys, key.bytes()),
        Instant.ofEpochMilli(span.startMs()),
        Instant.ofEpochMilli(span.endMs()));
  }
}
