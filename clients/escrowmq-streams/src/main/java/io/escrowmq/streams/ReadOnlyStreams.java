package io.escrowmq.streams;

import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.streams.runtime.StateQueries;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Queries the state of an application without taking tasks or storing a topology. */
final class ReadOnlyStreams implements Streams {
  /** The application is looked up again after this time, because it may have been reset. */
  private static final long LOOKUP_INTERVAL_MS = 5_000;

  private final TopologyGraph graph;
  private final Supplier<List<StreamRequests>> brokers;
  private final LongSupplier steadyMs;
  private final Runnable onClose;
  private final Map<String, Lookup> byStore = new ConcurrentHashMap<>();

  private record Lookup(StateQueries queries, long atMs) {}

  ReadOnlyStreams(
      TopologyGraph graph,
      Supplier<List<StreamRequests>> brokers,
      LongSupplier steadyMs,
      Runnable onClose) {
    this.graph = graph;
    this.brokers = brokers;
    this.steadyMs = steadyMs;
    this.onClose = onClose;
  }

  @Override
  public <K, V> TableQuery<K, V> query(Table<K, V> table) {
    TableNode<K, V> own = graph.own(table);
    return own.query(() -> lookUp(own.name()));
  }

  private StateQueries lookUp(String store) {
    long nowMs = steadyMs.getAsLong();
    Lookup last = byStore.get(store);
    if (last == null || nowMs - last.atMs() >= LOOKUP_INTERVAL_MS) {
      last =
          new Lookup(
              StateQueries.discover(
                  graph.application(),
                  brokers.get(),
                  stored -> graph.compatibility().requireReadable(store, stored)),
              nowMs);
      byStore.put(store, last);
    }
    return last.queries();
  }

  @Override
  public <K, V> Optional<V> get(Table<K, V> table, K key) {
    return query(table).get(key);
  }

  @Override
  public <K, V> Map<K, V> scan(Table<K, V> table, int limit) {
    return new LinkedHashMap<>(query(table).page(limit).rows());
  }

  @Override
  public List<Task> tasks() {
    return List.of();
  }

  @Override
  public Optional<String> lastError() {
    return Optional.empty();
  }

  @Override
  public void close() {
    onClose.run();
  }
}
