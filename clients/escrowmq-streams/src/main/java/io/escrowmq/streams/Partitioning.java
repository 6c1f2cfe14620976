package io.escrowmq.streams;

import io.escrowmq.streams.runtime.Program;
import io.escrowmq.streams.runtime.Store;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * A step that repartitions events by key, while the topology is built and downstream steps are added.
 */
final class Partitioning<V> {
  private final String name;
  private final Format<V> values;
  private final List<Program.Upstream> upstream;
  private final String table;
  private final List<Program.Sink<V>> next = new ArrayList<>();
  private final Set<Store> stores = new LinkedHashSet<>();
  private final Set<String> tables = new LinkedHashSet<>();

  /**
   * {@code table} is the topic if the events are the messages of a table, otherwise empty.
   */
  Partitioning(String name, Format<V> values, List<Program.Upstream> upstream, String table) {
    this.name = name;
    this.values = values;
    this.upstream = upstream;
    this.table = table;
  }

  String name() {
    return name;
  }

  Format<V> values() {
    return values;
  }

  List<Program.Upstream> upstream() {
    return upstream;
  }

  /**
   * Adds a downstream step that uses a store.
   */
  void follow(Store store, Program.Sink<V> sink) {
    stores.add(store);
    next.add(sink);
  }

  /**
   * If the other step fills a table from a topic, makes this step process the table's earlier messages first.
   */
  void waitFor(Partitioning<?> other) {
    if (!other.table.isEmpty()) {
      tables.add(other.name);
    }
  }

  /**
   * {@code timed} is true if any step waits for this step's watermark.
   */
  @SuppressWarnings("unchecked") // the step receives only the values that were repartitioned to it
  Program.HandOver compile(boolean timed) {
    Program.Codec codec =
        new Program.Codec() {
          @Override
          public byte[] encode(Object value) {
            return values.encode((V) value);
          }

          @Override
          public Object decode(byte[] bytes) {
            return Formats.decoded(values, bytes);
          }
        };
    Program.Sink<Object> sink =
        (value, work) -> {
          for (int i = 0; i < next.size(); i++) {
            next.get(i).accept((V) value, work);
          }
        };
    return new Program.HandOver(
        name,
        codec,
        sink,
        List.copyOf(stores),
        timed ? upstream : List.of(),
        table,
        List.copyOf(tables));
  }
}
