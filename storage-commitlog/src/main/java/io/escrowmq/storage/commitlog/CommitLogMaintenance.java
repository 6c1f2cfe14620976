package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.StorageUsage;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.storage.commitlog.log.FrameRingBuffer;
import io.escrowmq.storage.commitlog.log.LogScanner;
import io.escrowmq.storage.commitlog.log.LogSegment;
import io.escrowmq.storage.commitlog.log.LogSegments;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.views.LogViews;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The maintenance operations of an open store. Thread-safe. */
record CommitLogMaintenance(
    RecoveredLog files,
    EngineThread thread,
    FrameRingBuffer<SubmittedBatch> frameRingBuffer,
    WriteAdmissionControl admission,
    SegmentRetention retention,
    RecordReader records)
    implements Maintenance {

  @FunctionalInterface
  interface FileOperation<T> {
    T run() throws IOException;
  }

  @Override
  public void retain() {
    admission.checkOpen();
    try {
      retention.run(records);
    } catch (IOException e) {
      throw unreadable("expiring old segments", e);
    }
  }

  @Override
  public Registration readBy(QueueReaders readers) {
    return retention.readers().register(readers);
  }

  @Override
  public Optional<RetentionClock> clock() {
    return Optional.of(retention.clock());
  }

  /** Runs the work while no segment can be deleted. */
  <T> T withoutRetention(FileOperation<T> work) throws IOException {
    admission.checkOpen();
    synchronized (retention) {
      return work.run();
    }
  }

  /** Runs retention, unless a failure has made the store read-only. */
  void retainIfWritable() {
    if (thread.device().failure().isEmpty()) {
      retain();
    }
  }

  @Override
  public void checkpoint() {
    admission.checkOpen();
    thread.call(() -> thread.checkpointNow(true));
  }

  @Override
  public Verification verify() {
    admission.checkOpen();
    synchronized (retention) {
      return verifyLog();
    }
  }

  private Verification verifyLog() {
    long[] records = new long[1];
    long first = files.segments().firstPosition();
    long from = files.segments().at(first).map(LogSegment::firstFrame).orElse(first);
    long end = thread.committer().applied();
    LogScanner scanner = new LogScanner(files.segments(), from);
    try {
      if (!scanner.scan(end, frame -> records[0] += frame.ops().size())) {
        throw scanner.damage();
      }
    } catch (IOException e) {
      throw unreadable("reading the log at " + scanner.position(), e);
    }
    return new Verification(records[0], Math.max(end - from, 0));
  }

  @Override
  public StorageUsage usage() {
    admission.checkOpen();
    return files.pressure().use().usage(files.segments().sizeBytes() + files.views().fileBytes());
  }

  @Override
  public Map<String, Long> statistics() {
    admission.checkOpen();
    Map<String, Long> statistics = new HashMap<>(files.views().statistics());
    LogSegments segments = files.segments();
    statistics.put("log-bytes", segments.sizeBytes());
    statistics.put("segments", (long) segments.all().size());
    statistics.put("spare-bytes", segments.spares().sizeBytes());
    statistics.put("segments-recycled", segments.recycledCount());
    statistics.put("durable-position", thread.device().durable());
    statistics.put(LogViews.APPLIED_POSITION, thread.committer().applied());
    statistics.put("checkpoint-position", thread.checkpointed());
    statistics.put("syncs", thread.device().syncs());
    statistics.put("batches", thread.committer().batches());
    statistics.put("ring-used-bytes", frameRingBuffer.usedBytes());
    statistics.put("cold-read-bytes-total", records.coldReads().loadedBytes());
    statistics.put("cold-read-throttled-ms-total", records.coldReads().throttledMs());
    usage().addTo(statistics);
    return statistics;
  }

  @Override
  public Optional<StallLog> stalls() {
    return Optional.of(files.stalls());
  }

  @Override
  public StorageHealth health() {
    return admission.health();
  }

  private static StorageException unreadable(String operation, IOException e) {
    return StorageException.retriable(
        operation + " failed: " + e.getMessage(),
        "Check the device that holds the data directory.",
        e);
  }
}
