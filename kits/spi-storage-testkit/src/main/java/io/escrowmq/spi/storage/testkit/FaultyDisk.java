package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * A disk with fault injection. It uses real files, so that an engine can also memory-map the data
 * that it wrote. It can simulate a power loss ({@link #cutPower()}): each sector that was not
 * forced either survives or is lost, and files whose directory was not forced may disappear or get
 * their old name back. It can also fail the n-th write, read or force, run out of space, and return
 * short reads. As on Linux, the sectors covered by a failed force are never made durable by a later
 * successful force. All random choices derive from the seed. Thread-safe.
 */
public final class FaultyDisk implements Disk {

  /** How long a failure lasts. */
  public enum Repeat {
    ONCE,
    FOREVER
  }

  /** The calls that can be made to fail. */
  public enum Call {
    WRITE,
    READ,
    FORCE
  }

  private final Random random;
  private final int sectorBytes;
  private final Map<Call, Fault> faults = new HashMap<>();
  private final Map<Call, Long> calls = new HashMap<>();
  private final Map<Path, UnsyncedSectors> unsynced = new HashMap<>();
  private final Set<Path> unsyncedNames = new HashSet<>();
  private final List<Rename> unsyncedRenames = new ArrayList<>();
  private Space space = new Space();
  private boolean shortReads;
  private boolean powered = true;
  private int generation;

  /**
   * Creates a disk without faults. The seed also determines whether writes tear at 512 bytes or at
   * 4 KiB.
   */
  public FaultyDisk(long seed) {
    this.random = new Random(seed);
    this.sectorBytes = random.nextBoolean() ? 512 : 4096;
  }

  /**
   * Makes the n-th call from this point fail (1 is the next call) and, with {@link Repeat#FOREVER},
   * all later calls too.
   */
  public synchronized void fail(Call call, int nth, Repeat repeat) {
    faults.put(call, new Fault(calls(call) + nth, repeat));
  }

  /** Removes all injected faults, the space limit and short reads. */
  public synchronized void heal() {
    faults.clear();
    shortReads = false;
    space = new Space();
  }

  /**
   * Sets whether reads may return fewer bytes than requested. A short read returns at least one
   * byte.
   */
  public synchronized void shortReads(boolean on) {
    shortReads = on;
  }

  /** Rejects writes that extend files once the given number of additional bytes has been used. */
  public synchronized void fullAfter(long bytes) {
    space.left = bytes;
  }

  /** Sets the values that {@link #usableBytes(Path)} and {@link #totalBytes(Path)} return. */
  public synchronized void report(long usableBytes, long totalBytes) {
    space.reportedUsable = usableBytes;
    space.reportedTotal = totalBytes;
  }

  /** Returns the number of calls of the given kind so far. */
  public synchronized long calls(Call call) {
    return calls.getOrDefault(call, 0L);
  }

  /**
   * Simulates a power loss: every call fails until {@link #restorePower()}. Close the engine before
   * that call, so that it no longer memory-maps files that the call may truncate.
   */
  public synchronized void cutPower() {
    generation++;
    powered = false;
  }

  /**
   * Ends the power loss. Each unforced sector either keeps its new content or reverts to the last
   * forced content, and each new file in an unforced directory either stays or is deleted. Files
   * that were opened earlier remain unusable; files can be opened again.
   */
  public synchronized void restorePower() throws IOException {
    restorePower(random.nextInt(5) / 4.0);
  }

  /** Like {@link #restorePower()}, but no unforced sector, file or rename survives. */
  public synchronized void restorePowerWithoutUnsyncedData() throws IOException {
    restorePower(0);
  }

  private void restorePower(double survival) throws IOException {
    for (Map.Entry<Path, UnsyncedSectors> file : unsynced.entrySet()) {
      if (Files.exists(file.getKey())) {
        file.getValue().applyPowerLoss(file.getKey(), random, survival);
      }
    }
    for (Rename rename : unsyncedRenames.reversed()) {
      if (random.nextDouble() >= survival && Files.exists(rename.to())) {
        Disk.real().rename(rename.to(), rename.from());
      }
    }
    unsyncedRenames.clear();
    for (Path name : unsyncedNames) {
      if (random.nextDouble() >= survival) {
        Files.deleteIfExists(name);
      }
    }
    unsynced.clear();
    unsyncedNames.clear();
    powered = true;
  }

  /** Cuts and restores the power in one step, for callers that do not memory-map files. */
  public void crash() throws IOException {
    cutPower();
    restorePower();
  }

  @Override
  public synchronized DiskFile open(Path file) throws IOException {
    requirePower();
    Path absolute = file.toAbsolutePath();
    if (!Files.exists(absolute)) {
      unsyncedNames.add(absolute);
    }
    DiskFile real = Disk.real().open(absolute);
    UnsyncedSectors sectors = unsynced.get(absolute);
    if (sectors == null) {
      sectors = new UnsyncedSectors(sectorBytes, real.size());
      unsynced.put(absolute, sectors);
    }
    return new FaultyFile(this, real, sectors, generation);
  }

  /** Renames a file. For injected faults, a rename counts as a {@link Call#WRITE}. */
  @Override
  public synchronized void rename(Path file, Path newName) throws IOException {
    count(Call.WRITE, generation);
    Rename rename = new Rename(file.toAbsolutePath(), newName.toAbsolutePath());
    Disk.real().rename(file, newName);
    unsynced.remove(rename.to());
    UnsyncedSectors sectors = unsynced.remove(rename.from());
    if (sectors != null) {
      unsynced.put(rename.to(), sectors);
    }
    unsyncedRenames.add(rename);
  }

  @Override
  public synchronized void forceDirectory(Path directory) throws IOException {
    count(Call.FORCE, generation);
    Disk.real().forceDirectory(directory);
    unsyncedNames.removeIf(name -> directory.toAbsolutePath().equals(name.getParent()));
    unsyncedRenames.removeIf(rename -> directory.toAbsolutePath().equals(rename.to().getParent()));
  }

  @Override
  public synchronized long usableBytes(Path directory) throws IOException {
    return space.usable(Disk.real().usableBytes(directory));
  }

  @Override
  public synchronized long totalBytes(Path directory) throws IOException {
    return space.total(Disk.real().totalBytes(directory));
  }

  /** Counts a call on an open file, and fails the call if a fault is due. */
  void count(Call call, int fileGeneration) throws IOException {
    requirePower();
    if (fileGeneration != generation) {
      throw new IOException("the power was cut after this file was opened");
    }
    long number = calls(call) + 1;
    calls.put(call, number);
    Fault fault = faults.get(call);
    if (fault != null && fault.hits(number)) {
      throw new IOException(
          "Input/output error (" + call + " " + number + " failed by fault injection)");
    }
  }

  /**
   * Deducts the bytes by which a file grows from the simulated free space, and fails if too little
   * is left.
   */
  void takeSpace(long bytes) throws IOException {
    space.take(bytes);
  }

  /** Returns a random length of at most the requested one, for a short read or a failed write. */
  int randomLength(int requested) {
    return requested <= 1 ? requested : 1 + random.nextInt(requested);
  }

  private void requirePower() throws IOException {
    if (!powered) {
      throw new IOException("the power is cut");
    }
  }

  boolean readsShort() {
    return shortReads;
  }

  private record Rename(Path from, Path to) {}

  private record Fault(long number, Repeat repeat) {
    boolean hits(long call) {
      return call == number || (call > number && repeat == Repeat.FOREVER);
    }
  }

  /** The simulated free space, and the disk sizes that this disk reports to the engine. */
  private static final class Space {
    private static final long UNLIMITED = Long.MAX_VALUE;

    private long left = UNLIMITED;
    private long reportedUsable = UNLIMITED;
    private long reportedTotal = UNLIMITED;

    void take(long bytes) throws IOException {
      if (left == UNLIMITED) {
        return;
      }
      if (bytes > left) {
        left = 0;
        throw new IOException("No space left on device");
      }
      left -= bytes;
    }

    long usable(long real) {
      return Math.min(reportedUsable == UNLIMITED ? real : reportedUsable, left);
    }

    long total(long real) {
      return reportedTotal == UNLIMITED ? real : reportedTotal;
    }
  }
}
