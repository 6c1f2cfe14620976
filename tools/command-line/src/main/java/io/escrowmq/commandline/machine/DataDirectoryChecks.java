package io.escrowmq.commandline.machine;

import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Checks a data directory.
 *
 * @param directory the directory, which may not exist yet
 * @param disk the directory's disk
 * @param time the clock for measuring syncs
 */
public record DataDirectoryChecks(Path directory, Disk disk, TimeSource time) {

  private static final int SYNCS = 50;
  private static final int BLOCK_BYTES = 4096;
  private static final long SLOW_SYNC_MICROS = 10_000;
  private static final long MIN_FREE_BYTES = 2L << 30;

  /**
   * At or above this percentage of disk usage, engines delete the oldest messages early and soon
   * reject new ones.
   */
  private static final int FULL_PERCENT = 85;

  /** Checks the free space and the sync latency of the disk. */
  public List<DoctorFinding> space() {
    Path path = existing();
    try {
      return List.of(freeSpace(path), syncLatency(path));
    } catch (IOException e) {
      return List.of(
          DoctorFinding.bad("disk", e.toString(), "Make " + path + " writable for this account."));
    }
  }

  private DoctorFinding freeSpace(Path path) throws IOException {
    long freeBytes = disk.usableBytes(path);
    long usedPercent = 100 - freeBytes * 100 / Math.max(1, disk.totalBytes(path));
    String value =
        (freeBytes >> 20) + " MiB at " + path + ", " + usedPercent + " % of the disk is in use";
    return DoctorFinding.of(
        "free space",
        freeBytes >= MIN_FREE_BYTES && usedPercent < FULL_PERCENT,
        value,
        "Free up space, or move the data elsewhere (escrowmq.data-dir): from "
            + FULL_PERCENT
            + " % disk usage, the oldest messages are deleted early, and then new ones are"
            + " refused.");
  }

  private DoctorFinding syncLatency(Path path) throws IOException {
    long micros = syncMicros(path);
    return DoctorFinding.of(
        "disk sync",
        micros <= SLOW_SYNC_MICROS,
        micros + " us per 4 KiB write and sync",
        "Use a local SSD: every durable send waits for a sync.");
  }

  private long syncMicros(Path path) throws IOException {
    Path probe = Files.createTempFile(path, ".probe", "");
    try (DiskFile file = disk.open(probe)) {
      long start = time.nanos();
      for (int i = 0; i < SYNCS; i++) {
        file.write(ByteBuffer.allocate(BLOCK_BYTES), (long) i * BLOCK_BYTES);
        file.force();
      }
      return (time.nanos() - start) / SYNCS / 1000;
    } finally {
      Files.delete(probe);
    }
  }

  /**
   * Checks that the directory belongs to the account that would start a server. Empty if the
   * directory does not exist.
   */
  public Optional<DoctorFinding> owner(String account) {
    if (!Files.isDirectory(directory)) {
      return Optional.empty();
    }
    String owner;
    try {
      owner = Files.getOwner(directory).getName();
    } catch (IOException | UnsupportedOperationException e) {
      return Optional.empty(); // the file system has no owners
    }
    return Optional.of(
        owner.equals(account)
            ? DoctorFinding.good("data directory", directory + " of " + owner)
            : DoctorFinding.bad(
                "data directory",
                directory + " belongs to " + owner + ", this account is " + account,
                ("Start the server as %s (sudo -u %s ./mq server), or make this account the"
                        + " directory's owner (chown -R).")
                    .formatted(owner, owner)));
  }

  /**
   * Checks whether another process has the store open. Empty if there is no store.
   *
   * @param engine the engine, which names the store's subdirectory
   */
  public Optional<DoctorFinding> store(String engine) {
    Path store = directory.resolve(engine);
    if (!Files.isWritable(store.resolve("LOCK"))) {
      return Optional.empty();
    }
    try (DirectoryLock _ = DirectoryLock.take(store)) {
      return Optional.of(DoctorFinding.good("store", store + " is free"));
    } catch (StorageException.Unavailable e) {
      return Optional.of(
          DoctorFinding.bad(
              "store",
              String.valueOf(e.getMessage()),
              "Stop that process, or wait until it exits."));
    } catch (IOException e) {
      return Optional.of(DoctorFinding.bad("store", e.toString(), "Make " + store + " writable."));
    }
  }

  /** Returns the directory, or its nearest existing ancestor. */
  private Path existing() {
    Path path = directory.toAbsolutePath().normalize();
    while (!Files.isDirectory(path) && path.getParent() != null) {
      path = path.getParent();
    }
    return path;
  }
}
