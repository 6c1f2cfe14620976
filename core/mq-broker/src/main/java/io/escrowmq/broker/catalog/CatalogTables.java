package io.escrowmq.broker.catalog;

import io.escrowmq.spi.storage.Bytes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/** A broker's {@link CatalogTable} of each kind. */
final class CatalogTables {

  private final TopicCatalogTable topics;
  private final List<CatalogTable<?>> others;

  CatalogTables(TopicCatalogTable topics, List<CatalogTable<?>> others) {
    this.topics = topics;
    this.others = others;
  }

  TopicCatalogTable topics() {
    return topics;
  }

  CatalogTable<?> of(CatalogKey key) {
    return key.is(CatalogKind.TOPIC)
        ? topics
        : others.stream().filter(it -> key.is(it.kind())).findFirst().orElseThrow();
  }

  @SuppressWarnings("unchecked") // a table is found by its own kind
  <V> CatalogTable<V> of(CatalogKind<V> kind) {
    return (CatalogTable<V>) of(kind.key(""));
  }

  boolean isSame(CatalogKey key, Optional<Bytes> one, Optional<Bytes> other) {
    return one.equals(other)
        || (one.isPresent()
            && other.isPresent()
            && of(key).isEquivalent(key.name(), one.get(), other.get()));
  }

  <V> CatalogObject<V> objectOf(CatalogKind<V> kind, CatalogEntry entry, int shards) {
    String name = entry.key().name();
    Map<Bytes, V> values = new HashMap<>();
    Function<Bytes, V> decode = row -> values.computeIfAbsent(row, _ -> of(kind).decode(name, row));
    SortedMap<Integer, V> byShard = new TreeMap<>();
    entry.presentRows(shards).forEach((shard, row) -> byShard.put(shard, decode.apply(row)));
    return new CatalogObject<>(kind, name, entry.common().map(decode), byShard, entry.differs());
  }
}
