package io.escrowmq.broker.catalog;

import io.escrowmq.broker.topics.ReadableQueues;
import io.escrowmq.broker.topics.TopicCodec;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Bytes;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The stored state of one object. A deleted object keeps an entry without rows.
 *
 * @param version the version of the catalog that wrote this entry
 * @param common the row of each shard without an override
 * @param overrides the rows that differ from the common row; all rows of a topic
 * @param layout present for a topic that exists
 * @param unplaced the shards whose queues of a topic are not part of the layout
 * @param migrated whether the object is older than the catalog; part of the stored format
 */
record CatalogEntry(
    CatalogKey key,
    long version,
    Directive directive,
    Optional<Bytes> common,
    SortedMap<Integer, Optional<Bytes>> overrides,
    Optional<TopicLayout> layout,
    SortedSet<Integer> unplaced,
    boolean migrated) {

  /**
   * The last change for the whole cluster. That change replaces the row of each shard that has not
   * applied it yet; on any other shard, the shard's own row is the newer one.
   *
   * @param ifAbsent true for an automatic creation, which replaces no row
   * @param deletedVersion the version of the last deletion, or 0
   * @param withOffsets whether that deletion includes a group's offsets
   */
  record Directive(long version, boolean ifAbsent, long deletedVersion, boolean withOffsets) {
    /** Concerns only a new shard, which starts at version 0. */
    static final Directive INITIAL = new Directive(1, false, 0, false);
  }

  static CatalogEntry absent(CatalogKey key) {
    return withoutRows(key, false);
  }

  static CatalogEntry withoutRows(CatalogKey key, boolean migrated) {
    return new CatalogEntry(
        key,
        0,
        Directive.INITIAL,
        Optional.empty(),
        new TreeMap<>(),
        Optional.empty(),
        new TreeSet<>(),
        migrated);
  }

  Optional<Bytes> rowOn(int shard) {
    return overrides.getOrDefault(shard, common);
  }

  SortedMap<Integer, Bytes> presentRows(int shards) {
    SortedMap<Integer, Bytes> present = new TreeMap<>();
    IntStream.range(0, shards)
        .forEach(shard -> rowOn(shard).ifPresent(row -> present.put(shard, row)));
    return present;
  }

  /** Returns all stored rows, beginning with the common one. */
  Stream<Bytes> rows() {
    return Stream.concat(Stream.of(common), overrides.values().stream()).flatMap(Optional::stream);
  }

  boolean differs() {
    if (key.is(CatalogKind.GROUP) && key.name().startsWith(LinkServices.GROUP_PREFIX)) {
      return false; // a link has its group only on the shards that it reads
    }
    return key.is(CatalogKind.TOPIC)
        ? rows()
                .distinct()
                .map(row -> ReadableQueues.withQueues(TopicCodec.decode(key.name(), row), 1, 1))
                .distinct()
                .count()
            > 1
        : !overrides.isEmpty();
  }
}
