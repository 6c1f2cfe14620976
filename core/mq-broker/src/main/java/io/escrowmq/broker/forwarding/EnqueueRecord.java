package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The messages of one write that version 1 has moved from an intake in the home database. Only a
 * cluster with several databases has such records: shard 0 of the rows that it has moved, and each
 * shard of another database of the batches that it has received. After a restore of home, their
 * difference is the messages without a transaction.
 *
 * @param sequence on shard 0, an ascending number that follows the clock; otherwise the batch's
 */
record EnqueueRecord(long sequence, long storedAtMs, List<MessageSummary> messages) {

  /** A restore from an older backup is reported as a period. */
  static final Duration RETENTION = Duration.ofDays(3);

  private static final int VERSION = 1;
  private static final int PAGE_ROWS = 64;
  private static final String PREFIX = "enqueued/";

  /** Returns the records after a sequence number. Later pages are read on demand. */
  static Stream<List<EnqueueRecord>> pagesAfter(Tables tables, long sequence) {
    return TableScan.pages(
            tables, ForwardRows.TABLE, Bytes.utf8(PREFIX), Optional.of(key(sequence)), PAGE_ROWS)
        .map(page -> page.stream().map(EnqueueRecord::decode).toList());
  }

  /** Deletes the records from before a time, and notes the last one's sequence number. Blocks. */
  static void deleteBefore(Storage storage, long timeMs) {
    ForwardRows rows = new ForwardRows(storage.tables());
    pagesAfter(storage.tables(), 0)
        .map(page -> page.stream().takeWhile(it -> it.storedAtMs() < timeMs).toList())
        .takeWhile(page -> !page.isEmpty())
        .forEachOrdered(page -> {
          StoreWrites.inChunks(storage, rows.expired().advanceTo(page.getLast().sequence(), 0));
          for (var part : StoreWrites.splitByDeletedBytes(page, it -> it.encode().size())) {
            StoreWrites.inChunks(storage, part.stream().map(EnqueueRecord::delete).toList());
          }
        });
  }

  Mutation put() {
    return new Mutation.Put(ForwardRows.TABLE, key(sequence), encode());
  }

  private Mutation delete() {
    return new Mutation.Delete(ForwardRows.TABLE, key(sequence));
  }

  Bytes encode() {
    ByteWriter out = new ByteWriter().int8(VERSION).int64(sequence).int64(storedAtMs);
    return Bytes.wrap(out.list32(messages, MessageSummary::writeTo).toArray());
  }

  static EnqueueRecord decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("enqueued messages", row.value().toArray(), VERSION);
    return new EnqueueRecord(in.int64(), in.int64(), in.list32(MessageSummary::read));
  }

  private static Bytes key(long sequence) {
    return Bytes.utf8(PREFIX + HexFormat.of().toHexDigits(sequence));
  }
}
