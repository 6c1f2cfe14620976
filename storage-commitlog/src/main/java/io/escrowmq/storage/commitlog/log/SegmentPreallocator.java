package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.engine.Signal;
import io.escrowmq.spi.storage.engine.Threads;
import io.escrowmq.storage.commitlog.log.SegmentFactory.Pace;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preallocates the next segment in the background, so that the write path never extends a file and
 * never encounters a full disk. A spare file is recycled if there is one. Zero-filling keeps pace
 * with the log, because writing a whole segment at once would delay the log's syncs for a second. A
 * failed preallocation is retried until it succeeds. Thread-safe.
 */
public final class SegmentPreallocator implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(SegmentPreallocator.class);
  private static final long RETRY_NANOS = 100_000_000;

  /** The fraction of a segment by which preallocation may lag before it switches to large steps. */
  private static final double MAX_LAG_FRACTION = 0.05;

  /**
   * The requested progress of the next segment.
   *
   * @param fraction the fraction of the file that should be allocated by now, 0 to 1
   * @param skipZeros whether the rest of the file is to be allocated without writing it
   */
  private record Demand(long base, double fraction, boolean skipZeros) {}

  private final LogSegments segments;
  private final TimeSource time;
  private final DiskPressure pressure;
  private final Runnable onChange;
  private final ExecutorService worker =
      Executors.newSingleThreadExecutor(
          Thread.ofPlatform().daemon().name("commitlog-segments").factory());
  private final Signal paced = new Signal();
  private Demand demand = new Demand(-1, 0, false);
  private @Nullable LogSegment ready;
  private @Nullable StorageException failure;
  private boolean busy;
  private boolean cancelled;
  private boolean closed;

  /** Creates an idle preallocator; {@code onChange} runs after each success or failure. */
  public SegmentPreallocator(
      LogSegments segments, TimeSource time, DiskPressure pressure, Runnable onChange) {
    this.segments = segments;
    this.time = time;
    this.pressure = pressure;
    this.onChange = onChange;
  }

  /** Creates the first segment of a store, on the caller's thread. */
  public LogSegment createNow(long base, long capacity) throws IOException {
    return segments.create(base, capacity, time.nowMs(), _ -> Pace.URGENT);
  }

  /**
   * Prepares a segment, unless one is ready. The given fraction of the segment, 0 to 1, should be
   * allocated by now.
   *
   * @param skipZeros whether to allocate the file without zero-filling it, which is cheaper if the
   *     log's syncs are large
   */
  public void prepare(long base, long capacity, double fraction, boolean skipZeros) {
    setDemand(base, skipZeros ? 1 : fraction, skipZeros);
    request(base, capacity);
  }

  private void setDemand(long base, double fraction, boolean skipZeros) {
    synchronized (this) {
      demand =
          base == demand.base()
              ? new Demand(
                  base, Math.max(demand.fraction(), fraction), demand.skipZeros() || skipZeros)
              : new Demand(base, fraction, skipZeros);
    }
    paced.raise();
  }

  private synchronized void request(long base, long capacity) {
    if (ready == null && !busy && !closed) {
      busy = true;
      worker.execute(() -> create(base, capacity));
    }
  }

  /**
   * Takes the prepared segment if it has the right base and is large enough; otherwise replaces it.
   * Returns null if no segment is ready yet, and the segment is then prepared at full speed; see
   * {@link #failure()}.
   */
  public synchronized @Nullable LogSegment take(long base, long capacity) {
    return take(base, capacity, size -> size >= capacity);
  }

  /**
   * Waits for a segment of exactly this size and takes it. The call may be retried after a failure.
   */
  synchronized LogSegment await(long base, long capacity) {
    while (true) {
      LogSegment taken = take(base, capacity, size -> size == capacity);
      if (taken != null) {
        return taken;
      }
      if (failure != null) {
        throw failure;
      }
      awaitWorker(() -> !busy || failure != null);
    }
  }

  /**
   * Deletes the unused segments that start at or after the position. The segment that is prepared
   * to follow them is deleted first, because a crash would otherwise leave a gap before its file.
   * Only the thread that appends to the log may call this method.
   */
  void deleteFrom(long base) throws IOException {
    if (segments.at(base).isPresent()) {
      cancelPreparation();
      segments.deleteFrom(base);
    }
  }

  private void cancelPreparation() throws IOException {
    synchronized (this) {
      cancelled = true;
    }
    paced.raise();
    LogSegment unused;
    synchronized (this) {
      try {
        awaitWorker(() -> !busy);
      } finally {
        cancelled = false;
      }
      failure = null;
      unused = ready;
      ready = null;
    }
    if (unused != null) {
      segments.discard(unused);
    }
  }

  private synchronized void awaitWorker(BooleanSupplier done) {
    try {
      while (!closed && !done.getAsBoolean()) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new StorageException.Closed();
    }
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  private @Nullable LogSegment take(long base, long capacity, LongPredicate fits) {
    LogSegment taken = ready;
    setDemand(base, 1, true);
    if (taken != null && !isSuitable(taken, base, fits)) {
      ready = null;
      busy = true;
      worker.execute(() -> replace(taken, base, capacity));
      return null;
    }
    ready = null;
    if (taken == null) {
      request(base, capacity);
    }
    return taken;
  }

  private boolean isSuitable(LogSegment taken, long base, LongPredicate fits) {
    return taken.base() == base
        && taken.storeId() == segments.storeId()
        && fits.test(taken.end() - taken.base());
  }

  /** Returns whether a prepared segment waits to be taken. */
  public synchronized boolean isReady() {
    return ready != null;
  }

  /** Returns the failure of the last attempt to prepare the next segment, if any. */
  public synchronized Optional<StorageException> failure() {
    return Optional.ofNullable(failure);
  }

  /** Stops preparing. A prepared segment is closed and kept for the next start. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      notifyAll();
    }
    paced.raise();
    worker.shutdownNow();
    Threads.awaitEnd(worker, "preparing a segment");
    synchronized (this) {
      LogSegment left = ready;
      ready = null;
      if (left != null) {
        left.release();
      }
    }
  }

  private void replace(LogSegment small, long base, long capacity) {
    try {
      segments.discard(small);
    } catch (IOException e) {
      LOG.warn("cannot delete the unused segment {}", small.path(), e);
    }
    create(base, capacity);
  }

  /** Retries until the segment is created or no longer wanted. */
  private void create(long base, long capacity) {
    while (!isUnwanted()) {
      StorageException problem;
      try {
        finished(recycleOrCreate(base, capacity));
        return;
      } catch (StorageException.Full e) {
        problem = e;
      } catch (IOException e) {
        problem = pressure.toStorageException(e, capacity);
      }
      failed(problem);
    }
    synchronized (this) {
      busy = false;
      notifyAll();
    }
  }

  private LogSegment recycleOrCreate(long base, long capacity) throws IOException {
    Optional<LogSegment> recycled = segments.recycle(base, capacity, time.nowMs());
    if (recycled.isPresent()) {
      return recycled.get();
    }
    pressure.checkNewSegment(capacity);
    return segments.create(base, capacity, time.nowMs(), this::awaitDemand);
  }

  /** Waits until the log has requested that this fraction of the segment be allocated. */
  private Pace awaitDemand(double fraction) throws InterruptedIOException {
    paced.await(() -> isDue(fraction) || isUnwanted());
    if (isUnwanted()) {
      throw new InterruptedIOException("the segment is no longer wanted");
    }
    return paceAt(fraction);
  }

  private synchronized Pace paceAt(double fraction) {
    if (demand.skipZeros()) {
      return Pace.ALLOCATE;
    }
    return isDue(fraction + MAX_LAG_FRACTION) ? Pace.URGENT : Pace.STEADY;
  }

  /**
   * Returns whether this fraction of the segment should be allocated by now. After a failure the
   * whole segment is allocated at once, because only a complete segment proves that there is space
   * again.
   */
  private synchronized boolean isDue(double fraction) {
    return demand.fraction() >= fraction || failure != null;
  }

  private synchronized boolean isUnwanted() {
    return closed || cancelled;
  }

  private void finished(LogSegment segment) {
    synchronized (this) {
      busy = false;
      if (failure != null) {
        LOG.info("segment {} is prepared: there is room again", segment.path());
      }
      failure = null;
      if (closed) {
        segment.release();
      } else {
        ready = segment;
      }
      notifyAll();
    }
    onChange.run();
  }

  private void failed(StorageException problem) {
    synchronized (this) {
      if (isUnwanted()) {
        return;
      }
      if (failure == null) {
        LOG.warn("cannot prepare the next segment: {} {}", problem.getMessage(), problem.remedy());
      }
      failure = problem;
      notifyAll();
    }
    onChange.run();
    time.sleep(Duration.ofNanos(RETRY_NANOS));
  }
}
