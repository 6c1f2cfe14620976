package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Stores the catalog, or a copy of it, in this shard's tables. Readers ignore entries beyond the
 * head, so a version is atomic even if it needs several batches. Blocking; not thread-safe.
 */
final class CatalogStore {
  static final String TABLE = "catalog";
  static final String STATE_TABLE = "catalog-state";
  private static final Bytes HEAD_KEY = Bytes.utf8("head");
  private static final int MAX_ROWS_PER_BATCH = 2_000;

  private final Storage storage;
  private final CatalogReader reader;

  /** False while an interrupted write may have left rows that the next head would commit. */
  private boolean clean;

  CatalogStore(Storage storage) {
    this.storage = storage;
    this.reader = new CatalogReader(storage::tables);
  }

  static Optional<TableRow> headRow(Tables tables) {
    return tables.get(STATE_TABLE, HEAD_KEY);
  }

  /** Returns the precondition that the stored version is that of the image. */
  static Mutation.Require requireVersion(Tables tables, CatalogImage image) {
    Optional<TableRow> row = headRow(tables);
    long stored = row.map(it -> CatalogCodec.head(it.value()).version()).orElse(0L);
    return new Mutation.Require(
        STATE_TABLE,
        HEAD_KEY,
        stored == image.version()
            ? row.map(TableRow::version).orElse(Mutation.Require.ABSENT)
            : Long.MAX_VALUE);
  }

  /** Returns the version that was read or written last. */
  CatalogImage image() {
    return reader.image();
  }

  CatalogImage read() {
    return reader.refresh();
  }

  /**
   * Stores the version that follows {@link #image}, with further mutations. As many of those as fit
   * are in the head's batch, and the others precede it.
   */
  CatalogImage write(CatalogHead head, List<CatalogEntry> changed, List<Mutation> records) {
    CatalogImage before = image();
    Mutation unchanged = requireVersion(storage.tables(), before);
    if (!clean) {
      chunks(rowsOutside(before)).forEach(chunk -> write(unchanged, chunk));
    }
    clean = false;
    List<List<Mutation>> puts =
        chunks(
            Stream.concat(changed.stream().flatMap(it -> rowsOf(head.id(), it)), records.stream())
                .toList());
    Stream<CatalogEntry> replaced =
        head.id() == before.head().id()
            ? changed.stream().map(it -> before.entry(it.key())).filter(it -> it.version() > 0)
            : before.entries().stream();
    List<List<Mutation>> deletions =
        chunks(
            replaced
                .flatMap(it -> rowsOf(before.head().id(), it))
                .map(it -> new Mutation.Delete(TABLE, it.key()))
                .toList());
    List<Mutation> commit = new ArrayList<>(puts.isEmpty() ? List.of() : puts.removeLast());

    commit.add(new Mutation.Put(STATE_TABLE, HEAD_KEY, CatalogCodec.encode(head)));
    commit.addAll(deletions.isEmpty() ? List.of() : deletions.removeFirst());
    puts.forEach(chunk -> write(unchanged, chunk));
    write(unchanged, commit);
    deletions.forEach(chunk -> StoreWrites.inChunks(storage, chunk));
    clean = true;
    return read();
  }

  private void write(Mutation precondition, List<Mutation> mutations) {
    if (!StoreWrites.atomic(
            storage, WriteBatch.builder().add(precondition).addAll(mutations).build())
        .applied()) {
      throw new BrokerException(
          ErrorCode.OVERLOADED,
          "nothing was changed, because an overdue write of the catalog came first",
          "Repeat the request.");
    }
  }

  private List<Mutation.Delete> rowsOutside(CatalogImage image) {
    return TableScan.all(storage.tables(), TABLE).stream()
        .map(row -> EntryRowKey.decode(row.key()))
        .filter(it ->
            it.catalogId() != image.head().id() || it.version() != image.entry(it.key()).version())
        .map(it -> new Mutation.Delete(TABLE, it.encode()))
        .toList();
  }

  private static Stream<Mutation.Put> rowsOf(long catalogId, CatalogEntry entry) {
    byte[] bytes = CatalogCodec.encode(entry);
    int size = Tables.MAX_VALUE_BYTES;
    return IntStream.range(0, Math.ceilDiv(bytes.length, size))
        .mapToObj(part ->
            new Mutation.Put(
                TABLE,
                new EntryRowKey(catalogId, entry.version(), entry.key(), part).encode(),
                Bytes.wrap(
                    Arrays.copyOfRange(
                        bytes, part * size, Math.min(bytes.length, (part + 1) * size)))));
  }

  /** Splits from the end, so that the last batch is full. */
  private static List<List<Mutation>> chunks(List<? extends Mutation> mutations) {
    List<List<Mutation>> chunks = new ArrayList<>();
    long bytes = 0;
    for (Mutation mutation : mutations.reversed()) {
      if (chunks.isEmpty()
          || chunks.getLast().size() == MAX_ROWS_PER_BATCH
          || bytes > WriteBatch.MAX_BYTES / 4) {
        chunks.add(new ArrayList<>());
        bytes = 0;
      }
      chunks.getLast().addFirst(mutation);
      bytes += mutation instanceof Mutation.Put put ? put.value().size() : 0;
    }
    return chunks.reversed();
  }
}
