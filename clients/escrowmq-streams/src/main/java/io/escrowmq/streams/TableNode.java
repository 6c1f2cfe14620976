package io.escrowmq.streams;

import io.escrowmq.streams.runtime.Instance;
import io.escrowmq.streams.runtime.Key;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Slot;
import io.escrowmq.streams.runtime.Store;
import io.escrowmq.streams.runtime.Work;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A table, which forwards its changes to downstream steps and defines how its store is read.
 * @param keyOf builds the table's key from the current store key and window
 * @param stored maps a table key to its store key
 * @param rows extracts all table rows from the state of one store key
 * @param plain the access for joins; null if the table is windowed
 */
record TableNode<K, V>(
    Graph graph,
    Node node,
    Timing timing,
    Store store,
    Format<V> values,
    BiFunction<Key, @Nullable Span, K> keyOf,
    Function<K, Key> stored,
    Function<KeyState, Map<K, V>> rows,
    @Nullable Plain<V> plain,
    List<Listener<V>> listeners)
    implements Table<K, V> {

  /**
   * The parts of a non-windowed table that a join needs.
   */
  record Plain<V>(Partitioning<?> step, Store store, Format<?> keys, Function<byte[], V> read) {}

  /**
   * A window without its key. Its string form is the suffix that follows the key in an output topic.
   */
  record Span(long startMs, long endMs) {
    @Override
    public String toString() {
      return "/" + Instant.ofEpochMilli(startMs) + "/" + Instant.ofEpochMilli(endMs);
    }
  }

  /**
   * Receives each new value and each deletion.
   */
  interface Listener<V> {
    void changed(@Nullable Span window, @Nullable V value, Work work);
  }

  static <K, V> TableNode<K, V> ofValues(
      Graph graph, Node node, Format<K> keys, Format<V> values, Plain<V> plain) {
    Function<byte[], V> read = plain.read();
    return new TableNode<>(
        graph,
        node,
        Timing.behind(plain.step().name(), 0),
        plain.store(),
        values,
        (key, window) -> Formats.decoded(keys, key.bytes()),
        key -> new Key(keys.encode(key)),
        state ->
            Optional.ofNullable(state.get(Slot.ONLY))
                .map(it -> Map.of(Formats.decoded(keys, state.key().bytes()), read.apply(it)))
                .orElse(Map.of()),
        plain,
        new ArrayList<>());
  }

  boolean isFollowed() {
    return !listeners.isEmpty();
  }

  /**
   * Forwards a change of the current key. A null value is a deletion.
   */
  void changed(@Nullable Span window, @Nullable V value, Work work) {
    for (int i = 0; i < listeners.size(); i++) {
      listeners.get(i).changed(window, value, work);
    }
  }

  Plain<V> joinedBy(Format<?> keys) {
    if (plain == null) {
      throw new IllegalArgumentException(
          "a table of windows cannot be joined; key its changes, and join that stream");
    }
    KeyedNode.requireSameKeys(keys, plain.keys());
    return plain;
  }

  @Override
  public Stream<V> changes() {
    StreamNode<V> changes = new StreamNode<>(graph, graph.node("changes", node), values, timing);
    listeners.add((window, value, work) -> {
      if (value != null) {
        changes.accept(value, work);
      }
    });
    return changes;
  }

  @Override
  public <R> Stream<R> changes(BiFunction<K, V, R> change, Format<R> format) {
    StreamNode<R> changes = new StreamNode<>(graph, graph.node("changes", node), format, timing);
    listeners.add((window, value, work) -> {
      if (value != null) {
        changes.accept(change.apply(keyOf.apply(work.key(), window), value), work);
      }
    });
    return changes;
  }

  @Override
  public void to(String topic) {
    graph.node("to " + graph.output(topic), node);
    listeners.add((window, value, work) -> {
      byte[] body = value == null ? new byte[0] : values.encode(value);
      if (value != null && body.length == 0) {
        throw new IllegalArgumentException(
            "a value of "
                + store.name()
                + " has no bytes, and an empty message would delete its key");
      }
      work.sendLatest(topic, store, window == null ? "" : window, body);
    });
  }

  Optional<V> get(Instance instance, K key) {
    return Optional.ofNullable(rows.apply(instance.read(store, stored.apply(key))).get(key));
  }

  Map<K, V> scan(Instance instance, int limit) {
    if (limit < 1) {
      throw new IllegalArgumentException("a scan needs a limit of at least one row, not " + limit);
    }
    Map<K, V> found = new LinkedHashMap<>();
    instance.scan(
        store,
        (int) Math.min(Integer.MAX_VALUE, limit + 1L),
        state -> {
          rows.apply(state).entrySet().stream()
              .limit(limit - (long) found.size())
              .forEach(it -> found.put(it.getKey(), it.getValue()));
          return found.size() < limit;
        });
    return found;
  }

  /**
   * Returns only the label. The default would also print every upstream step.
   */
  @Override
  public String toString() {
    return node.label();
  }
}
