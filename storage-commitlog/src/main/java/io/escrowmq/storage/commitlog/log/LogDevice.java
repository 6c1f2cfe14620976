package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the written and the synced position of the log on the local device. A failed write or sync
 * is permanent: nothing after the last successful sync is ever reported as durable. One thread
 * writes; all other methods are thread-safe.
 */
public final class LogDevice {

  private static final Logger LOG = LoggerFactory.getLogger(LogDevice.class);

  private final DurableMark mark;
  private final StallLog stalls;
  private final Runnable onFailure;
  private final ConcurrentSkipListMap<Long, LogSegment> unsynced = new ConcurrentSkipListMap<>();
  private final ReentrantLock forcing = new ReentrantLock();
  private final AtomicLong syncs = new AtomicLong();
  private volatile long written;
  private volatile long durable;
  private volatile @Nullable StorageException failure;

  /**
   * Creates a device whose log is durable up to the given end. After each failure, {@code
   * onFailure} runs on the thread that encountered the failure.
   */
  public LogDevice(DurableMark mark, long end, StallLog stalls, Runnable onFailure) {
    this.mark = mark;
    this.stalls = stalls;
    this.onFailure = onFailure;
    this.written = end;
    this.durable = end;
  }

  /** Returns the position up to which the log is written, but not necessarily synced. */
  public long written() {
    return written;
  }

  /** Returns the position up to which the log is synced. */
  public long durable() {
    return durable;
  }

  /** Returns the store's log of slow operations. */
  public StallLog stalls() {
    return stalls;
  }

  public long syncs() {
    return syncs.get();
  }

  /** Returns the failure that prevents further writes, if any. */
  public Optional<StorageException> failure() {
    return Optional.ofNullable(failure);
  }

  /** Syncs all written data, on the caller's thread. */
  public void force() {
    try {
      forceWritten();
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
  }

  /** Fails the device permanently, which makes the store read-only. */
  public void fail(Throwable cause) {
    if (failure == null) {
      StorageException error = failureOf(cause);
      failure = error;
      LOG.error(
          "the store is read-only now; the log is durable up to position {}: {} {}",
          durable,
          error.getMessage(),
          error.remedy(),
          cause);
    }
    onFailure.run();
  }

  /** Converts a failure to the fatal exception that waiting callers receive. */
  public static StorageException failureOf(Throwable cause) {
    return cause instanceof StorageException known && known.kind() == StorageException.Kind.FATAL
        ? known
        : StorageException.fatal(
            "writing to the store failed: " + cause.getMessage(),
            "Check the device; then restart the server, which recovers the stored data.",
            cause);
  }

  /**
   * Writes frames at a log position, without syncing; {@code end} is the log position after the
   * frames.
   */
  void write(LogSegment segment, ByteBuffer source, long position, long end) throws IOException {
    long start = stalls.start();
    segment.append(source, position);
    stalls.end(StallCause.DISK, start);
    unsynced.putIfAbsent(segment.base(), segment);
    written = end;
  }

  void forceWritten() throws IOException {
    forcing.lock();
    try {
      StorageException failed = failure;
      if (failed != null) {
        throw failed;
      }
      long upTo = written;
      if (upTo == durable) {
        return;
      }
      long start = stalls.start();
      for (LogSegment segment : unsynced.values()) {
        segment.force();
        if (segment.end() <= upTo) {
          unsynced.remove(segment.base());
        }
      }
      stalls.end(StallCause.DISK, start);
      durable = upTo;
      syncs.incrementAndGet();
      mark.write(upTo);
    } catch (IOException | RuntimeException e) {
      // Fail before unlocking. Linux reports a lost write only once, so the sync of a waiting
      // thread would succeed, and would declare the lost data durable.
      fail(e);
      throw e;
    } finally {
      forcing.unlock();
    }
  }
}
