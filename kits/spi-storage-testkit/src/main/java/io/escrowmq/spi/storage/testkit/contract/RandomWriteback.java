package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.engine.Threads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Simulates the background writeback of caches, at a higher frequency. It writes random ranges of
 * files to the disk and random ranges of the disk's cache to the medium, in any order, and
 * occasionally syncs everything. A store that relies on a write order must therefore enforce it
 * with syncs.
 */
final class RandomWriteback implements AutoCloseable {

  private static final long MAX_RANGE_BYTES = 256 * 1024;
  private static final int MAX_PAUSE_MS = 12;

  private final PoweredDisk disk;
  private final Random random;
  private final CountDownLatch end = new CountDownLatch(1);
  private final Thread thread;

  RandomWriteback(PoweredDisk disk, long seed) {
    this.disk = disk;
    this.random = new Random(seed);
    this.thread = Thread.ofPlatform().daemon().name("writeback").start(this::run);
  }

  private void run() {
    try {
      while (!end.await(random.nextInt(MAX_PAUSE_MS), TimeUnit.MILLISECONDS)) {
        try {
          step();
        } catch (IOException e) {
          // The file was just deleted, or the power is cut and this thread is about to be stopped.
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void step() throws IOException {
    int draw = random.nextInt(100);
    if (draw < 1) {
      SystemCalls.syncFileSystem(disk.root());
    } else if (draw < 40) {
      writeBackRange(disk.volume());
    } else {
      writeBackRandomFile();
    }
  }

  private void writeBackRandomFile() throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(disk.root())) {
      files = all.filter(Files::isRegularFile).toList();
    } catch (java.io.UncheckedIOException e) {
      throw e.getCause();
    }
    if (!files.isEmpty()) {
      writeBackRange(files.get(random.nextInt(files.size())));
    }
  }

  private void writeBackRange(Path file) throws IOException {
    long from = random.nextLong(Math.max(1, Files.size(file)));
    SystemCalls.writeOut(file, from, 1 + random.nextLong(MAX_RANGE_BYTES));
  }

  /** Stops the thread. May be called before or after a cut. */
  @Override
  public void close() {
    end.countDown();
    Threads.awaitEnd(thread);
  }
}
