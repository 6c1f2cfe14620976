package io.escrowmq.broker.pop;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The rows of a group in a queue. Neither groups nor topics can have the separator in their names.
 *
 * <ul>
 *   <li>table {@code pop-cursors}, key {@code group@topic@queue}, value the cursor, int64;
 *   <li>table {@code pop-leases}, key {@code group@topic@queue@} and 24 hexadecimal digits, pop
 *       time and generation; value: byte 1, int64 when the messages are visible again, int16 length
 *       and attempt id in UTF-8, int32 number of messages, then per message the offset's distance
 *       from the one before (the first from 0) and the number of earlier hand-overs, both as
 *       numbers of 7 bits a byte, lowest first.
 * </ul>
 */
final class PopRows {

  static final String CURSORS = "pop-cursors";
  static final String LEASES = "pop-leases";
  private static final byte FORMAT = 1;
  private static final HexFormat HEX = HexFormat.of();

  private final Bytes cursorKey;
  private final String leasePrefix;

  PopRows(String group, QueueId queue) {
    String key = group + "@" + queue.topic() + "@" + queue.queue();
    this.cursorKey = Bytes.utf8(key);
    this.leasePrefix = key + "@";
  }

  /** The cursor, if the group ever popped here. Reads the store. */
  OptionalLong cursor(Tables tables) {
    Optional<TableRow> row = tables.get(CURSORS, cursorKey);
    return row.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(ByteReader.ofRow("a cursor", row.get().value().toArray()).int64());
  }

  /** Every lease, on the monotonic clock. Reads the store. */
  List<Lease> leases(Tables tables, TimeSource time) {
    List<Lease> leases = new ArrayList<>();
    for (TableRow row : TableScan.all(tables, LEASES, Bytes.utf8(leasePrefix))) {
      String digits = row.key().asUtf8().substring(leasePrefix.length());
      LeaseId id =
          new LeaseId(
              HexFormat.fromHexDigitsToLong(digits, 0, 16),
              HexFormat.fromHexDigits(digits, 16, digits.length()));
      leases.add(decode(id, row.value().toArray(), time));
    }
    return leases;
  }

  Mutation putCursor(long cursor) {
    return new Mutation.Put(
        CURSORS, cursorKey, Bytes.wrap(new ByteWriter(Long.BYTES).int64(cursor).toArray()));
  }

  Mutation put(Lease lease) {
    return new Mutation.Put(LEASES, key(lease.id()), encode(lease));
  }

  Mutation delete(LeaseId id) {
    return new Mutation.Delete(LEASES, key(id));
  }

  /** Removes everything of a group. Reads the store. */
  static List<Mutation> deletionsOf(Tables tables, String group) {
    List<Mutation> deletions = new ArrayList<>();
    Bytes prefix = Bytes.utf8(group + "@");
    for (String table : List.of(CURSORS, LEASES)) {
      TableScan.all(tables, table, prefix)
          .forEach(row -> deletions.add(new Mutation.Delete(table, row.key())));
    }
    return deletions;
  }

  private Bytes key(LeaseId id) {
    return Bytes.utf8(
        leasePrefix + HEX.toHexDigits(id.popTimeMs()) + HEX.toHexDigits(id.generation()));
  }

  static Bytes encode(Lease lease) {
    ByteWriter out = new ByteWriter().int8(FORMAT).int64(lease.visibleAtMs());
    out.text16(lease.attemptId()).int32(lease.attempts().size());
    long before = 0;
    for (Map.Entry<Long, Integer> entry : lease.attempts().entrySet()) {
      out.varint(entry.getKey() - before).varint(entry.getValue());
      before = entry.getKey();
    }
    return Bytes.wrap(out.toArray());
  }

  static Lease decode(LeaseId id, byte[] value, TimeSource time) {
    ByteReader in = ByteReader.ofRow("a lease", value);
    int format = in.uint8();
    if (format != FORMAT) {
      throw new IllegalStateException(
          "a lease of the table " + LEASES + " has format " + format + ", this server knows 1");
    }
    long visibleAtMs = in.int64();
    String attemptId = in.text16();
    NavigableMap<Long, Integer> attempts = new TreeMap<>();
    long offset = 0;
    for (int left = in.int32(); left > 0; left--) {
      offset += in.varint();
      attempts.put(offset, (int) in.varint());
    }
    // Never longer than it was made for: the clock may have been put back since.
    long leftMs = Math.min(visibleAtMs - time.nowMs(), Math.max(0, visibleAtMs - id.popTimeMs()));
    long endsAtMs = time.steadyMs() + leftMs;
    return new Lease(id, visibleAtMs, endsAtMs, attemptId, attempts);
  }
}
