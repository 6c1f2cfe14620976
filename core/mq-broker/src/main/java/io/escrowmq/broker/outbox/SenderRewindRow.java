package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.Comparator;
import java.util.List;

/**
 * A table's change of its source, because its database did not know the broker's last batch.
 *
 * @param positionKey that of the former source
 * @param successorKey that of the new source
 * @param sequence that of the former source's last batch that the database knows
 * @param fromMs the time of that batch
 * @param listed whether the later batches have been reported
 * @param lastLost the sequence of the former source's last batch at the time of the listing
 */
record SenderRewindRow(
    String positionKey,
    String successorKey,
    String origin,
    String user,
    long sequence,
    long fromMs,
    long noticedAtMs,
    boolean listed,
    long lastLost) {

  static final String TABLE = "outbox-rewinds";

  /** The last lost sequence in a row of 1.1.0. */
  static final long UNKNOWN_END = -1;

  private static final int FORMAT = 1;

  static List<SenderRewindRow> readAll(Tables tables) {
    return TableScan.all(tables, TABLE).stream()
        .map(SenderRewindRow::decode)
        .sorted(Comparator.comparingLong(SenderRewindRow::noticedAtMs))
        .toList();
  }

  static SenderRewindRow decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("the rewind of an outbox", row.value().toArray(), FORMAT);
    return new SenderRewindRow(
        in.text16(),
        in.text16(),
        in.text16(),
        in.text16(),
        in.int64(),
        in.int64(),
        in.int64(),
        in.bool(),
        in.hasMore() ? in.int64() : UNKNOWN_END);
  }

  /** Returns the record that this rewind has listed a source's batches after a sequence. */
  SenderRewindRow listing(String lostKey, long afterSequence, long lastSequence) {
    return new SenderRewindRow(
        lostKey,
        successorKey,
        origin,
        user,
        afterSequence,
        fromMs,
        noticedAtMs,
        true,
        lastSequence);
  }

  /** Returns the notice that the database of the former source runs again, with all its batches. */
  SenderRewindRow reversal(long nowMs) {
    return new SenderRewindRow(
        positionKey, positionKey, origin, user, Long.MAX_VALUE, fromMs, nowMs, false, 0);
  }

  /** Returns the record that the new source is a copy: its own successor, with all its batches. */
  SenderRewindRow asCopy() {
    return new SenderRewindRow(
        successorKey,
        successorKey,
        origin,
        user,
        Long.MAX_VALUE,
        noticedAtMs,
        noticedAtMs,
        true,
        0);
  }

  /** Returns the id of the report that lists the lost messages. */
  RecoveryId reportId() {
    return RecoveryId.of(RecoveryKind.SENDER_REWOUND, origin, successorKey);
  }

  /** Whether this listing has replaced the source of a position by a successor. */
  boolean replaces(String key) {
    return listed && !isReversal() && positionKey.equals(key);
  }

  boolean isReversal() {
    return positionKey.equals(successorKey);
  }

  Bytes key() {
    return Bytes.utf8(positionKey + "/" + successorKey);
  }

  Mutation put() {
    ByteWriter value =
        new ByteWriter()
            .int8(FORMAT)
            .text16(positionKey)
            .text16(successorKey)
            .text16(origin)
            .text16(user)
            .int64(sequence)
            .int64(fromMs)
            .int64(noticedAtMs)
            .bool(listed)
            .int64(lastLost);
    return new Mutation.Put(TABLE, key(), Bytes.wrap(value.toArray()));
  }
}
