package io.escrowmq.storage.rocksdb;

import io.escrowmq.rocksdb.files.BatchBuffer;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.util.function.Consumer;
import org.rocksdb.RocksDBException;

/**
 * Writes groups and records the durable sequence number. The committer writes; a background task
 * calls {@link #syncWritten}.
 */
final class SyncTrackingSink implements GroupSink {

  private final GroupSink sink;
  private final RocksDbDatabase database;
  private final SyncedSequenceMark mark;
  private final StallLog stalls;
  private final Consumer<StorageException> onFailure;
  private volatile boolean isSyncDue;
  private long backgroundErrors;

  SyncTrackingSink(
      GroupSink sink,
      RocksDbDatabase database,
      SyncedSequenceMark mark,
      StallLog stalls,
      Consumer<StorageException> onFailure) {
    this.sink = sink;
    this.database = database;
    this.mark = mark;
    this.stalls = stalls;
    this.onFailure = onFailure;
  }

  @Override
  public void write(byte[] serialized, boolean sync) throws RocksDBException {
    long start = stalls.start();
    sink.write(serialized, sync);
    stalls.end(StallCause.DISK, start);
    if (sync) {
      mark.advance(database.sequence());
    } else {
      isSyncDue = true;
    }
  }

  /** Syncs the data that was written without a sync, so that a power loss loses little of it. */
  void syncWritten() {
    try {
      if (isSyncDue) {
        isSyncDue = false;
        database.syncWritten();
      }
      checkBackground();
    } catch (RocksDBException e) {
      onFailure.accept(RocksDbFailures.writing(e));
    }
  }

  /**
   * Fails the store as soon as a background flush has failed, before the next write runs into the
   * error.
   */
  private void checkBackground() throws RocksDBException {
    long errors = database.backgroundErrors();
    if (errors != backgroundErrors) {
      backgroundErrors = errors;
      // An empty write changes nothing, but fails whenever any other write would.
      database.write(new BatchBuffer().take(), false);
    }
  }
}
