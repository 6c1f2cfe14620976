package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.HexFormat;
import java.util.List;

/**
 * The received batches that one restore of the home database has undone at shard 0: those after one
 * sequence number, up to and including another.
 *
 * @param first the sequence number of the first one with enqueued messages; {@code last} for none
 */
record LostBatches(long after, long last, long first) {

  private static final int VERSION = 1;
  private static final String PREFIX = "lost/";

  static List<LostBatches> readAll(Tables tables) {
    return TableScan.all(tables, ForwardRows.TABLE, Bytes.utf8(PREFIX)).stream()
        .map(LostBatches::decode)
        .toList();
  }

  boolean contains(long sequence) {
    return after < sequence && sequence <= last;
  }

  Mutation put() {
    Bytes key = Bytes.utf8(PREFIX + HexFormat.of().toHexDigits(last));
    return new Mutation.Put(ForwardRows.TABLE, key, encode());
  }

  Bytes encode() {
    return Bytes.wrap(
        new ByteWriter().int8(VERSION).int64(after).int64(last).int64(first).toArray());
  }

  static LostBatches decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("lost batches", row.value().toArray(), VERSION);
    return new LostBatches(in.int64(), in.int64(), in.int64());
  }
}
