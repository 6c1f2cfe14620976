package io.escrowmq.archive.catalog;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.Tables;
import java.util.List;
import java.util.Optional;

/**
 * The identity of a store's archive.
 *
 * @param generation part of each object's name; random, and new after each takeover
 * @param owner false in a restored or copied store, which must not change the bucket
 */
public record ArchiveIdentityRow(String archiveId, int generation, boolean owner) {

  static final String TABLE = "archive";

  private static final Bytes KEY = Bytes.utf8("store");

  /** Returns empty if the store has never had an archive. */
  public static Optional<ArchiveIdentityRow> read(Tables tables) {
    return tables
        .get(TABLE, KEY)
        .map(row -> {
          ByteReader in =
              ByteReader.ofRow("the archive's identity", row.value().toArray()).version(1);
          return new ArchiveIdentityRow(in.text(), in.int32(), in.bool());
        });
  }

  /**
   * Records in a restored or copied store that it does not own its archive, and so must not write
   * to the bucket. Does nothing if the store has no archive. Blocks.
   */
  public static void markAsCopy(Storage copy) {
    copyMark(copy.tables()).ifPresent(mark -> ArchiveCatalog.write(copy, List.of(mark)));
  }

  /** Returns the mutation that {@link #markAsCopy} writes. */
  public static Optional<Mutation> copyMark(Tables tables) {
    return read(tables)
        .map(row -> new ArchiveIdentityRow(row.archiveId, row.generation, false).put());
  }

  Mutation put() {
    ByteWriter out = new ByteWriter().number(1).text(archiveId).int32(generation).bool(owner);
    return new Mutation.Put(TABLE, KEY, Bytes.wrap(out.toArray()));
  }
}
