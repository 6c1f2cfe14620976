package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The record of a stored batch, without its bodies.
 *
 * @param previousSequence that of the source's preceding batch; 0 if there is none
 * @param kept whether the batch's relay keeps its batches, so that its database has a row for this
 *     batch
 */
record BatchRow(
    long sequence,
    long previousSequence,
    long fingerprint,
    long storedAtMs,
    boolean kept,
    List<MessageSummary> messages) {

  static final String TABLE = "outbox-batches";
  private static final int FORMAT = 1;
  private static final int PAGE_ROWS = 64;

  static long fingerprintOf(Bytes identity) {
    CRC32C crc = new CRC32C();
    crc.update(identity.toArray());
    return crc.getValue() + 1;
  }

  /** Returns the rows after a sequence. Later pages are read on demand. */
  static Stream<TableRow> after(Tables tables, String positionKey, long sequence) {
    return TableScan.rows(
        tables,
        TABLE,
        Bytes.utf8(positionKey + "/"),
        Optional.of(key(positionKey, sequence)),
        PAGE_ROWS);
  }

  static Optional<BatchRow> firstAfter(Tables tables, String positionKey, long sequence) {
    return tables
        .scan(TABLE, Bytes.utf8(positionKey + "/"), Optional.of(key(positionKey, sequence)), 1)
        .stream()
        .findFirst()
        .map(BatchRow::decode);
  }

  /** Returns a sequence after which the batches since a time follow, by binary search. */
  static long sequenceBefore(Tables tables, String positionKey, long timeMs) {
    long low = 0;
    long high = PositionRow.read(tables, positionKey).position().lastBatchSequence();
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (firstAfter(tables, positionKey, middle)
          .filter(it -> it.storedAtMs() < timeMs)
          .isPresent()) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  private static Bytes key(String positionKey, long sequence) {
    return Bytes.utf8(positionKey + "/" + HexFormat.of().toHexDigits(sequence));
  }

  static BatchRow decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("a batch of an outbox", row.value().toArray(), FORMAT);
    return new BatchRow(
        in.int64(), in.int64(), in.int64(), in.int64(), in.bool(), in.list32(MessageSummary::read));
  }

  /** Returns empty if the row is too large. The next row's previous sequence then shows the gap. */
  Optional<Mutation> put(String positionKey) {
    ByteWriter value =
        new ByteWriter()
            .int8(FORMAT)
            .int64(sequence)
            .int64(previousSequence)
            .int64(fingerprint)
            .int64(storedAtMs)
            .bool(kept)
            .list32(messages, MessageSummary::writeTo);
    return value.size() > Tables.MAX_VALUE_BYTES
        ? Optional.empty()
        : Optional.of(
            new Mutation.Put(TABLE, key(positionKey, sequence), Bytes.wrap(value.toArray())));
  }
}
