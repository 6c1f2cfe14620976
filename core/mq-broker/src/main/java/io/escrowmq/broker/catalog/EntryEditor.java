package io.escrowmq.broker.catalog;

import io.escrowmq.broker.topics.TopicCodec;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Bytes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Builds the next state of one entry. Not thread-safe. */
final class EntryEditor {
  private final CatalogEntry base;
  private final CatalogTables tables;
  private final List<Optional<Bytes>> rows = new ArrayList<>();
  private final SortedSet<Integer> unplaced;
  private Optional<Bytes> common;
  private Optional<TopicLayout> formerLayout;
  private boolean directed;
  private boolean ifAbsent;
  private boolean deleted;
  private boolean withOffsets;

  EntryEditor(CatalogEntry base, CatalogTables tables, int shards) {
    this.base = base;
    this.tables = tables;
    this.unplaced = new TreeSet<>(base.unplaced());
    this.common = base.common();
    this.formerLayout = base.layout();
    this.ifAbsent = base.directive().ifAbsent();
    this.withOffsets = base.directive().withOffsets();
    IntStream.range(0, shards).mapToObj(base::rowOn).forEach(rows::add);
  }

  CatalogKey key() {
    return base.key();
  }

  List<Optional<Bytes>> rows() {
    return List.copyOf(rows);
  }

  Optional<Bytes> row(int shard) {
    return rows.get(shard);
  }

  Optional<Bytes> firstRow() {
    return rows.stream().flatMap(Optional::stream).findFirst();
  }

  /** Sets a shard's row. Equivalent rows share their bytes, so that they are no difference. */
  void set(int shard, Optional<Bytes> row) {
    rows.set(shard, canonical(row));
  }

  private Optional<Bytes> canonical(Optional<Bytes> row) {
    return Stream.concat(Stream.of(common), rows.stream())
        .distinct()
        .filter(known -> tables.isSame(key(), known, row))
        .findFirst()
        .orElse(row);
  }

  /** Replaces each distinct row. */
  void replaceAll(UnaryOperator<Optional<Bytes>> change) {
    Map<Optional<Bytes>, Optional<Bytes>> changed = new HashMap<>();
    rows.replaceAll(row -> changed.computeIfAbsent(row, change));
    common = changed.containsKey(common) ? changed.get(common) : commonOfRows();
    IntStream.range(0, rows.size()).forEach(shard -> set(shard, row(shard)));
  }

  /** Derives the common row from the given shards, and gives it to the other shards. */
  void extendFrom(Set<Integer> shards) {
    if (!key().is(CatalogKind.TOPIC)) {
      common = commonOf(shards.stream().map(rows::get).toList());
      IntStream.range(0, rows.size())
          .forEach(shard -> set(shard, shards.contains(shard) ? row(shard) : common));
    }
  }

  void setPlaced(int shard, boolean placed) {
    boolean _ = placed ? unplaced.remove(shard) : unplaced.add(shard);
  }

  /** Makes every shard take its row from this entry. */
  void direct() {
    directed = true;
    ifAbsent = false;
  }

  /** Gives an automatically created object to the shards that lack it. */
  void spread() {
    // The first messages were routed by the creating shard's queues, so spreading is a resize.
    formerLayout = key().is(CatalogKind.TOPIC) ? layout(unplaced) : formerLayout;
    Optional<Bytes> created = firstRow();
    rows.replaceAll(row -> row.or(() -> created));
    directed = true;
    ifAbsent = true;
  }

  /** Makes every shard delete the object's data, even if the object is created again meanwhile. */
  void markDeleted(boolean includingOffsets) {
    deleted = true;
    withOffsets = includingOffsets;
  }

  boolean isChanged() {
    return directed
        || !unplaced.equals(base.unplaced())
        || !common.equals(base.common())
        || IntStream.range(0, rows.size()).anyMatch(shard -> !row(shard).equals(base.rowOn(shard)));
  }

  CatalogEntry build(long version) {
    boolean topic = key().is(CatalogKind.TOPIC);
    Optional<Bytes> kept = rows.contains(common) ? common : canonical(commonOfRows());
    Optional<Bytes> shared = topic ? Optional.empty() : kept;
    SortedMap<Integer, Optional<Bytes>> overrides = new TreeMap<>();
    IntStream.range(0, rows.size())
        .filter(shard -> !row(shard).equals(shared))
        .forEach(shard -> overrides.put(shard, row(shard)));
    SortedSet<Integer> outside = new TreeSet<>(unplaced);
    outside.retainAll(overrides.keySet());
    if (outside.size() == overrides.size()) {
      outside.clear();
    }
    CatalogEntry.Directive before = base.directive();
    var directive =
        new CatalogEntry.Directive(
            directed ? version : before.version(),
            ifAbsent,
            deleted ? version : before.deletedVersion(),
            withOffsets);
    return new CatalogEntry(
        key(),
        version,
        directive,
        shared,
        overrides,
        topic ? layout(outside) : Optional.empty(),
        outside,
        base.migrated() && firstRow().isPresent());
  }

  private Optional<Bytes> commonOfRows() {
    return commonOf(rows);
  }

  private Optional<Bytes> commonOf(List<Optional<Bytes>> some) {
    List<Optional<Bytes>> distinct = some.stream().distinct().toList();
    return distinct.size() == 1
        ? distinct.getFirst()
        : tables.of(key()).commonOf(key().name(), distinct);
  }

  private Optional<TopicLayout> layout(Set<Integer> outside) {
    String name = key().name();
    if (TopicCatalogTable.isSagaTopic(name, firstRow())) {
      return base.layout();
    }
    List<Integer> queues =
        IntStream.range(0, rows.size())
            .mapToObj(shard ->
                row(shard)
                    .map(row -> TopicCodec.decode(name, row))
                    .filter(it -> it.writable() && !outside.contains(shard))
                    .map(TopicConfig::writeQueues)
                    .orElse(0))
            .toList();
    return firstRow()
        .map(_ ->
            formerLayout
                .filter(_ -> !deleted)
                .map(it -> it.resized(queues))
                .orElseGet(() -> TopicLayout.first(queues)));
  }
}
