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
 * @param directory the directory, which may not exist yet
 * @param disk the directory's disk
 * @param time the clock for measuring syncs
 */
public record DirectoryFindings(Path directory, Disk disk, TimeSource time) {

  private static final int SYNCS = 50;
  private static final int BLOCK_BYTES = 4096;
  private static final long SLOW_SYNC_MICROS = 10_000;
  private static final long LITTLE_BYTES = 2L << 30;

  /**
   * From this usage on, engines delete the oldest messages early and soon reject new ones.
   */
  private static final int FULL_PERCENT = 85;

  /**
   * Checks the free space and the sync latency of the disk.
   */
  public List<Finding> space() {
    Path place = existing();
    try {
      return List.of(room(place), speed(place));
    } catch (IOException e) {
      return List.of(
          Finding.bad("disk", e.toString(), "Make " + place + " writable for this account."));
    }
  }

  private Finding room(Path place) throws IOException {
    long freeBytes = disk.usableBytes(place);
    long usedPercent = 100 - freeBytes * 100 / Math.max(1, disk.totalBytes(place));
    String value =
        (freeBytes >> 20) + " MiB at " + place + ", " + usedPercent + " % of the disk are in use";
    return Finding.of(
        "free space",
        freeBytes >= LITTLE_BYTES && usedPercent < FULL_PERCENT,
        value,
        "Free space, or keep the data elsewhere (escrowmq.data-dir): from "
            + FULL_PERCENT
            + " % on the oldest messages are deleted early, then new ones are refused.");
  }

  private Finding speed(Path place) throws IOException {
    long micros = syncMicros(place);
    return Finding.of(
        "disk sync",
        micros <= SLOW_SYNC_MICROS,
        micros + " us per 4 KiB write and sync",
        "Use a local SSD: every durable send waits for a sync.");
  }

  private long syncMicros(Path place) throws IOException {
    Path probe = Files.createTempFile(place, ".probe", "");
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
   * Checks that the directory belongs to the account that would start a server. Empty if the directory does not exist.
   */
  public Optional<Finding> owner(String account) {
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
            ? Finding.good("data directory", directory + " of " + owner)
            : Finding.bad(
                "data directory",
                directory + " belongs to " + owner + ", this account is " + account,
                ("Start the server as %s (sudo -u %s ./mq server), or give the directory to "
                        + "this account: chown -R.")
                    .formatted(owner, owner)));
  }

  /**
   * Checks whether another process has the store open. Empty if there is no store.
   * @param engine the engine, which names the store's subdirectory
   */
  public Optional<Finding> store(String engine) {
    Path store = directory.resolve(engine);
    if (!Files.isWritable(store.resolve("LOCK"))) {
      return Optional.empty();
    }
    try (DirectoryLock _ = DirectoryLock.take(store)) {
      return Optional.of(Finding.good("store", store + " is free"));
    } catch (StorageException.Unavailable e) {
      return Optional.of(
          Finding.bad(
              "store", String.valueOf(e.getMessage()), "Stop that process, or wait for it."));
    } catch (IOException e) {
      return Optional.of(Finding.bad("store", e.toString(), "Make " + store + " writable."));
    }
  }

  /**
   * Returns the directory, or its nearest existing ancestor.
   */
  private Path existing() {
    Path place = directory.toAbsolutePath().normalize();
    while (!Files.isDirectory(place) && place.getParent() != null) {
      place = place.getParent();
    }
    return place;
  }
}
