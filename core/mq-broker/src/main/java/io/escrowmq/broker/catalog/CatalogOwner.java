package io.escrowmq.broker.catalog;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.topics.CreationMarker;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shard 0's part of the catalog: creates the catalog, recovers it after a restore, adopts the rows
 * that shards have changed by themselves, and writes each version. Blocking; not thread-safe.
 */
final class CatalogOwner {
  private static final Logger LOG = LoggerFactory.getLogger(CatalogOwner.class);
  private static final Author SERVER = Author.of("", "server");

  private final CatalogStore store;
  private final ShardReader shards;
  private final CatalogTables tables;
  private final StoredAuditLog audit;
  private final TimeSource time;
  private final long writer;

  /** The shards whose copies were compared with the catalog since this owner started. */
  private final Set<Integer> compared = new HashSet<>(Set.of(0));

  private final Map<Integer, ShardStatus> statuses = new TreeMap<>();
  private boolean established;
  private boolean checking;

  CatalogOwner(
      CatalogStore store,
      ShardReader shards,
      CatalogTables tables,
      StoredAuditLog audit,
      TimeSource time,
      RandomBytesSource random) {
    this.store = store;
    this.shards = shards;
    this.tables = tables;
    this.audit = audit;
    this.time = time;
    this.writer = ByteBuffer.wrap(random.bytes(Long.BYTES)).getLong() | 1;
  }

  CatalogImage image() {
    return established ? store.image() : CatalogImage.NONE;
  }

  int shardCount() {
    return Math.max(shards.peers().count(), image().head().shards());
  }

  /** Whether a change waits for the shards' answers. No other version is written meanwhile. */
  boolean isChecking() {
    return checking;
  }

  void setChecking(boolean checking) {
    this.checking = checking;
  }

  /**
   * Does the pending work.
   *
   * @param elsewhere a copy in another database that may be newer; inactive if none is known
   */
  void step(CatalogImage elsewhere) {
    CatalogImage stored = store.read();
    if (!established) {
      establish(stored);
      established = true;
    }
    if (checking) {
      return;
    }
    statuses.clear();
    IntStream.range(0, shardCount())
        .forEach(shard -> shards.status(shard, image()).ifPresent(it -> statuses.put(shard, it)));
    recover(elsewhere);
    List<EntryEditor> adopted =
        statuses.values().stream()
            .flatMap(it -> it.reported().stream())
            .distinct()
            .map(this::edit)
            .filter(EntryEditor::isChanged)
            .toList();
    if (!adopted.isEmpty()
        || !image().head().checks().isEmpty()
        || image().head().shards() < shardCount()) {
      commit(adopted, List.of(), List.of());
    }
  }

  private void establish(CatalogImage stored) {
    int count = shards.peers().count();
    // A shard that was copied out of its cluster carries that cluster's catalog.
    boolean foreign =
        (stored.head().shards() > count && stored.head().shards() > shards.peers().readCount())
            || ShardStatus.read(shards.tables(0)).filter(it -> it.shard() != 0).isPresent();
    if (stored.isActive() && !foreign) {
      return;
    }
    Optional<CatalogImage> copy =
        IntStream.range(1, count)
            .boxed()
            .flatMap(shard -> shards.copy(shard).stream())
            .filter(it -> it.isActive() && !foreign && it.head().shards() <= count)
            .findFirst();
    if (copy.isPresent()) {
      store.write(
          copy.get().head(),
          List.copyOf(copy.get().entries()),
          List.of(recoveryRecord(copy.get().entries().size())));
    } else {
      long version = nextVersion(stored.version());
      List<CatalogEntry> entries = CatalogMigration.entries(shards, tables, count, version);
      store.write(
          new CatalogHead(writer, version, version, writer, count, List.of()), entries, List.of());
      LOG.info(
          "the catalog is active; {} objects differ between brokers",
          entries.stream().filter(CatalogEntry::differs).count());
    }
  }

  /**
   * Takes back the entries that a restore of this shard has lost, from the other shards' copies.
   */
  private void recover(CatalogImage elsewhere) {
    CatalogImage newest = image().mergedWith(elsewhere);
    Set<Integer> read = new HashSet<>();
    for (ShardStatus status : statuses.values()) {
      boolean due =
          !compared.contains(status.shard()) || status.appliedVersion() > image().version();
      CatalogImage copy =
          due ? shards.copy(status.shard()).orElse(CatalogImage.NONE) : CatalogImage.NONE;
      if (copy.head().id() == newest.head().id()) {
        newest = newest.mergedWith(copy);
        read.add(status.shard());
      }
    }
    if (!read.isEmpty() || elsewhere.isActive()) {
      restore(newest);
      compared.addAll(read);
    }
  }

  private void restore(CatalogImage newest) {
    Map<Integer, CatalogImage> copies = new HashMap<>();
    List<EntryEditor> lost =
        newest.newerThan(image()).stream()
            .map(entry ->
                withOwnRows(entry, shard -> shard != 0 && hasApplied(shard, entry, copies)))
            .toList();
    if (!lost.isEmpty() || newest.version() > image().version()) {
      lost.forEach(EntryEditor::direct);
      write(nextVersion(newest.version()), lost, List.of(), List.of(recoveryRecord(lost.size())));
    }
  }

  /**
   * Asks the shard's copy, because its version proves nothing: a restored owner may have written
   * later versions while the only copy with the entry was unreadable.
   */
  private boolean hasApplied(int shard, CatalogEntry entry, Map<Integer, CatalogImage> copies) {
    CatalogImage copy =
        copies.computeIfAbsent(shard, it -> shards.copy(it).orElse(CatalogImage.NONE));
    return copy.entry(entry.key()).directive().version() >= entry.directive().version();
  }

  private Mutation recoveryRecord(int objects) {
    LOG.warn("the catalog is older than another shard's copy; recovering {} objects", objects);
    return audit.record(SERVER, "catalog.recover", "catalog", Map.of(), Map.of("objects", objects));
  }

  /** Encrypts the users' entries with the active key. */
  void rewriteSecrets() {
    CatalogTable<User> users = tables.of(CatalogKind.USER);
    List<EntryEditor> changed = new ArrayList<>();
    image()
        .entries(CatalogKind.USER)
        .forEach(entry -> {
          EntryEditor editor = new EntryEditor(entry, tables, shardCount());
          editor.replaceAll(row -> row.map(it -> users.rewrite(entry.key().name(), it)));
          if (editor.isChanged()) {
            changed.add(editor);
          }
        });
    if (!changed.isEmpty() && !checking) {
      commit(changed, List.of(), List.of());
    }
  }

  /** Returns an object with the shards' own changes, including those that are not reported yet. */
  EntryEditor edit(CatalogKey key) {
    return withOwnRows(image().entry(key), _ -> true);
  }

  private EntryEditor withOwnRows(CatalogEntry entry, IntPredicate counts) {
    CatalogKey key = entry.key();
    EntryEditor editor = new EntryEditor(entry, tables, shardCount());
    Map<Integer, CreationMarker> created = new TreeMap<>();
    statuses.values().stream()
        .filter(it -> isCurrent(it, entry) && counts.test(it.shard()))
        .map(ShardStatus::shard)
        .forEach(shard ->
            shards
                .tryRead(
                    shard,
                    its -> {
                      Optional<Bytes> row = key.rowIn(its);
                      if (row.isPresent()
                          && (entry.rowOn(shard).isEmpty() || entry.unplaced().contains(shard))) {
                        CreationMarker.read(its, key.table(), key.name())
                            .ifPresent(it -> created.put(shard, it));
                      }
                      return row;
                    })
                .ifPresent(row -> editor.set(shard, row)));
    if (entry.layout().isPresent()) {
      created.forEach((shard, marker) -> editor.setPlaced(shard, marker == CreationMarker.PLACED));
    } else if (entry.rows().findAny().isEmpty()
        && created.containsValue(CreationMarker.ALL_SHARDS)) {
      editor.spread();
    }
    return editor;
  }

  /**
   * Whether the shard's own row is at least as new as the entry. A shard without a server may have
   * been restored, and has then not taken back its own changes yet.
   */
  private boolean isCurrent(ShardStatus status, CatalogEntry entry) {
    return status.appliedVersion() >= entry.directive().version()
        && (status.appliedVersion() >= entry.version() || shards.peers().isServed(status.shard()));
  }

  /** Writes the next version. */
  void commit(Collection<EntryEditor> changed, List<TopicCheck> checks, List<Mutation> records) {
    write(nextVersion(image().version()), changed, checks, records);
  }

  private void write(
      long version,
      Collection<EntryEditor> changed,
      List<TopicCheck> checks,
      List<Mutation> records) {
    CatalogHead head = image().head();
    store.write(
        new CatalogHead(head.id(), head.firstVersion(), version, writer, shardCount(), checks),
        changed.stream().map(it -> it.build(version)).toList(),
        records);
    shards.peers().signal(ClusterCatalog.VERSION_SIGNAL);
  }

  private long nextVersion(long after) {
    return Math.max(after + 1, time.nowMs());
  }
}
