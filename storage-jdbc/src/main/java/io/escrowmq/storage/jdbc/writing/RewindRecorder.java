package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jdbi.v3.core.Handle;

/**
 * Writes table rows that describe a rewind (the loss of acknowledged commits by the database). The
 * next broker that opens the store reads those rows.
 */
record RewindRecorder(Handle handle, SqlDialect dialect, BucketRegistry bucketRegistry) {

  /**
   * Writes the rows that describe the rewind, and advances the counters to those of the next group.
   * The positions of lost messages are skipped, because they are part of message ids, unless the
   * rewind also lost the partition that covers those positions.
   */
  void record(RewindDetector.Detection detection, StoreCounters counters) throws SQLException {
    counters.lastGroup++;
    counters.storeMs = detection.rewind().atMs();
    counters.lastVersion = detection.version();
    if (!dialect.partitions() || bucketRegistry.of(detection.position() + 1).isPresent()) {
      counters.lastPosition = detection.position();
    }
    Map<RowKey, RowState> rows = new LinkedHashMap<>();
    for (Mutation.Put put : RewindRows.encode(detection.rewind())) {
      counters.lastVersion++;
      rows.put(new RowKey(put.table(), put.key()), new RowState(counters.lastVersion, put.value()));
    }
    StatementPipeline pipeline = new StatementPipeline(handle, dialect);
    new RowWriter(pipeline, dialect, new DeletedRowVersions()).put(rows);
    pipeline.flush();
  }
}
