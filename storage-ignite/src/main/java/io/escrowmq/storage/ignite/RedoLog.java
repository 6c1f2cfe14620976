package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_REDO;

import io.escrowmq.spi.storage.StorageException;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.ignite.table.Tuple;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The table {@code mq_redo}, which has the {@link RedoRecord} of a group until the group is
 * complete. Each record has new keys, because Ignite loads all retained versions of a row at once
 * to rebuild a replica (source: {@code OutgoingSnapshot.rowEntry}). Thread-safe.
 */
final class RedoLog {

  private static final Logger LOG = LoggerFactory.getLogger(RedoLog.class);
  private static final int PART_BYTES = 1 << 20;

  private final IgniteConnection connection;
  private final StoreReader reader;

  /**
   * Scans start here, because Ignite's indexes keep deleted rows until its low watermark passes.
   */
  private long sweptBelowGroup;

  /** A stored record, with the number of its rows in the table. */
  record Entry(String id, int parts, RowChanges changes) {}

  RedoLog(IgniteConnection connection, String store) {
    this.connection = connection;
    this.reader = new StoreReader(connection, store);
  }

  /** Stores a record, which has no effect until the store's row refers to the unique id. */
  Entry write(String id, long group, RowChanges changes) {
    byte[] record = RedoRecord.encode(changes);
    int parts = Math.ceilDiv(record.length, PART_BYTES);
    for (int part = 0; part < parts; part++) {
      int from = part * PART_BYTES;
      Tuple row =
          key(id, part)
              .set("group_no", group)
              .set(
                  "changes",
                  Arrays.copyOfRange(record, from, Math.min(record.length, from + PART_BYTES)));
      IgniteFailures.await(() -> connection.view(MQ_REDO).upsertAsync(null, row));
    }
    return new Entry(id, parts, changes);
  }

  /** Throws {@link StorageException.Corrupt} if a part is missing. */
  Entry read(String id) {
    List<Tuple> parts = reader.getNumbered(MQ_REDO, id);
    ByteArrayOutputStream record = new ByteArrayOutputStream();
    parts.forEach(row -> record.writeBytes(row.bytesValue("changes")));
    return new Entry(id, parts.size(), RedoRecord.decode(reader.store(), record.toByteArray()));
  }

  /** Deletes the record of a complete group, or leaves the record to {@link #sweep}. */
  void delete(Entry entry) {
    try {
      deleteAll(IntStream.range(0, entry.parts).mapToObj(part -> key(entry.id, part)).toList());
    } catch (StorageException e) {
      LOG.info("a redo record is left to the retention: {}", e.getMessage());
    }
  }

  /** Deletes the records that failures have left behind, of all groups before the store's last. */
  synchronized void sweep() {
    long lastGroup = StoreRow.read(reader).counters().lastGroup;
    deleteAll(
        reader
            .query(
                MQ_REDO,
                "select /*+ force_index(mq_redo_order) */ redo_id, part from mq_redo"
                    + " where store = ? and group_no >= ? and group_no < ?",
                sweptBelowGroup,
                lastGroup)
            .stream()
            .map(row -> key(row.stringValue(0), row.intValue(1)))
            .toList());
    sweptBelowGroup = lastGroup;
  }

  private void deleteAll(List<Tuple> keys) {
    var _ = IgniteFailures.await(() -> connection.view(MQ_REDO).deleteAllAsync(null, keys));
  }

  private Tuple key(String id, int part) {
    return MQ_REDO.key(reader.store(), id, part);
  }
}
