package io.escrowmq.benchmarks.speed;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;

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
  private final FutureTask<Histogram> disk;
  private final FutureTask<Histogram> sleep;
  private volatile boolean stopped;

  /**
   * The stalls in nanoseconds.
   *
   * @param disk the time to overwrite and sync one block
   * @param sleep the time by which a thread woke up late
   */
  record Stalls(Histogram disk, Histogram sleep) {}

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
    this.disk = start("disk-probe", this::timeSync);
    this.sleep = start("sleep-probe", StallProbes::timeSleep);
  }

  private FutureTask<Histogram> start(String name, Callable<Long> sample) {
    FutureTask<Histogram> task =
        new FutureTask<>(() -> {
          Histogram stalls = new Histogram(3);
          do {
            stalls.recordValue(sample.call());
          } while (!stopped);
          return stalls;
        });
    Thread.ofPlatform().daemon().name(name).start(task);
    return task;
  }

  private long timeSync() throws IOException {
    LockSupport.parkNanos(SYNC_INTERVAL_NANOS);
    long startNanos = System.nanoTime();
    file.write(block.clear(), 0);
    file.force(false);
    return System.nanoTime() - startNanos;
  }

  private static long timeSleep() {
    long dueNanos = System.nanoTime() + SLEEP_NANOS;
    LockSupport.parkNanos(SLEEP_NANOS);
    return Math.max(0, System.nanoTime() - dueNanos);
  }

  /** Stops both threads and returns their measurements. */
  Stalls stop() throws ExecutionException, InterruptedException {
    stopped = true;
    return new Stalls(disk.get(), sleep.get());
  }

  @Override
  public void close() throws IOException {
    stopped = true;
    file.close();
  }
}
