package io.escrowmq.benchmarks.speed;

import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures the machine's own delays during a latency measurement. One thread times small synced
 * writes on the servers' disk, and another measures how late it wakes from short sleeps.
 */
final class StallProbes implements AutoCloseable {

  private static final int BLOCK_BYTES = 4_096;
  private static final long SYNC_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final FileChannel file;
  private final ByteBuffer block = ByteBuffer.allocateDirect(BLOCK_BYTES);
  private final List<GarbageCollectorMXBean> collectors =
      ManagementFactory.getGarbageCollectorMXBeans();
  private final FutureTask<List<Interval>> disk;
  private final FutureTask<List<Interval>> sleep;
  private final IntervalLog pauses = new IntervalLog();
  private volatile boolean stopped;

  /**
   * The samples of the probes, in the order of time.
   *
   * @param disk each overwrite and sync of one block
   * @param sleep from the planned end of each sleep to its actual end
   * @param pauses the garbage collections of this JVM
   */
  record Stalls(List<Interval> disk, List<Interval> sleep, List<Interval> pauses) {
    long writtenBytes() {
      return (long) disk.size() * BLOCK_BYTES;
    }
  }

  /** Starts both threads. */
  StallProbes(Path directory) throws IOException {
    this.file =
        FileChannel.open(
            directory.resolve("stall-probe-" + System.nanoTime()),
            StandardOpenOption.CREATE_NEW,
            StandardOpenOption.WRITE,
            StandardOpenOption.DELETE_ON_CLOSE);
    // Allocates the block, so that later syncs write no metadata.
    file.write(block, 0);
    file.force(true);
    this.disk = start("disk-probe", this::timeSyncs);
    this.sleep = start("sleep-probe", this::timeSleeps);
  }

  private static FutureTask<List<Interval>> start(String name, Callable<List<Interval>> probe) {
    FutureTask<List<Interval>> task = new FutureTask<>(probe);
    Thread.ofPlatform().daemon().name(name).start(task);
    return task;
  }

  private List<Interval> timeSyncs() throws IOException {
    IntervalLog syncs = new IntervalLog();
    do {
      LockSupport.parkNanos(SYNC_INTERVAL_NANOS);
      long startNanos = System.nanoTime();
      file.write(block.clear(), 0);
      file.force(false);
      syncs.add(startNanos, System.nanoTime());
    } while (!stopped);
    return syncs.finish();
  }

  /**
   * Times consecutive sleeps. If this JVM collected garbage during a sleep, the collectors' time
   * counts as a pause; the rest of the delay is the machine's.
   */
  private List<Interval> timeSleeps() {
    IntervalLog delays = new IntervalLog();
    long collectedNanos = collectionNanos();
    long wokeNanos = System.nanoTime();
    do {
      long sleptNanos = wokeNanos;
      LockSupport.parkNanos(SLEEP_NANOS);
      long pauseNanos = collectionNanos() - collectedNanos;
      wokeNanos = System.nanoTime();
      delays.add(Math.min(sleptNanos + SLEEP_NANOS, wokeNanos), wokeNanos);
      if (pauseNanos > 0) {
        pauses.add(Math.max(sleptNanos, wokeNanos - pauseNanos), wokeNanos);
        collectedNanos += pauseNanos;
      }
    } while (!stopped);
    return delays.finish();
  }

  private long collectionNanos() {
    long millis = 0;
    for (GarbageCollectorMXBean collector : collectors) {
      millis += collector.getCollectionTime();
    }
    return TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /** Stops both threads and returns their measurements. */
  Stalls stop() throws ExecutionException, InterruptedException {
    stopped = true;
    return new Stalls(disk.get(), sleep.get(), pauses.finish());
  }

  @Override
  public void close() throws IOException {
    stopped = true;
    file.close();
  }
}
