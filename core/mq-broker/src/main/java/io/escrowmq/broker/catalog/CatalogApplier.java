package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Applies the changes of a catalog version to this shard's rows. Blocking; not thread-safe. */
final class CatalogApplier {
  /** Has the version of the last finished deletion, which a restart must not repeat. */
  private static final Bytes ERASED_KEY = Bytes.utf8("erased");

  private final Storage storage;
  private final Tables own;
  private final CatalogTables tables;
  private final int shard;

  /**
   * The deletions of an unfinished attempt, which must not hit an object that was created since.
   */
  private final Map<CatalogKey, Long> erased = new HashMap<>();

  CatalogApplier(Storage storage, CatalogTables tables, int shard) {
    this.storage = storage;
    this.own = storage.tables();
    this.tables = tables;
    this.shard = shard;
  }

  /**
   * Applies the entries that are newer than the status. Deletions come first, in the opposite order
   * of the kinds.
   *
   * @param lost the objects whose rows a restore has set back
   */
  void apply(CatalogImage next, ShardStatus status, Set<CatalogKey> lost) {
    long applied = status.appliedVersion();
    List<CatalogEntry> newer = next.changedAfter(applied);
    List<CatalogEntry> changed =
        CatalogKind.ALL.stream()
            .flatMap(kind -> newer.stream().filter(it -> it.key().is(kind)))
            .toList();
    Predicate<CatalogEntry> replaces = it -> lost.contains(it.key()) || isDirected(it, applied);
    for (CatalogEntry entry : changed.reversed()) {
      if (applied > 0) {
        erase(entry, status);
      }
      if (entry.rowOn(shard).isEmpty()
          && !entry.key().is(CatalogKind.TOPIC)
          && replaces.test(entry)) {
        store(entry);
      }
    }
    erased.values().stream().max(Long::compare).ifPresent(this::recordErased);
    storePresent(changed, replaces, status);
  }

  private void storePresent(
      List<CatalogEntry> changed, Predicate<CatalogEntry> replaces, ShardStatus status) {
    for (CatalogEntry entry : changed) {
      if (entry.key().is(CatalogKind.TOPIC)) {
        tables
            .topics()
            .follow(
                entry,
                entry.rowOn(shard).filter(_ -> replaces.test(entry)),
                status.answerFor(entry.key()).isPresent());
      } else if (entry.rowOn(shard).isPresent() && replaces.test(entry)) {
        store(entry);
      }
    }
  }

  /** Call when the applied version is stored. */
  void onRecorded() {
    erased.clear();
  }

  private boolean isDirected(CatalogEntry entry, long applied) {
    return entry.directive().version() > applied
        && (!entry.directive().ifAbsent() || entry.key().rowIn(own).isEmpty());
  }

  private void erase(CatalogEntry entry, ShardStatus status) {
    CatalogKey key = entry.key();
    long version = entry.directive().deletedVersion();
    if (version > erased.getOrDefault(key, status.appliedVersion()) && version > erasedVersion()) {
      if (status.answerFor(key).filter(it -> it.row().isEmpty()).isPresent()) {
        tables.topics().eraseChecked(key.name());
      } else {
        tables.of(key).erase(key.name(), entry.directive().withOffsets());
      }
      erased.put(key, version);
    }
  }

  private void store(CatalogEntry entry) {
    CatalogKey key = entry.key();
    if (!tables.isSame(key, key.rowIn(own), entry.rowOn(shard))) {
      tables.of(key).apply(key.name(), entry.rowOn(shard));
    }
  }

  private long erasedVersion() {
    return own.get(CatalogStore.STATE_TABLE, ERASED_KEY)
        .map(row -> ByteReader.ofRow("the catalog's last deletion", row.value().toArray()).int64())
        .orElse(0L);
  }

  private void recordErased(long version) {
    Bytes value = Bytes.wrap(new ByteWriter().int64(version).toArray());
    StoreWrites.atomic(storage, new Mutation.Put(CatalogStore.STATE_TABLE, ERASED_KEY, value));
  }
}
