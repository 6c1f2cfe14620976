package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/**
 * Tracks the sectors of one file whose content after a power loss would differ from the written
 * content.
 */
final class UnsyncedSectors {

  private final int sectorBytes;
  private final Map<Long, byte[]> durable = new HashMap<>();
  private final Map<Long, byte[]> markedClean = new HashMap<>();
  private long durableSize;

  UnsyncedSectors(int sectorBytes, long durableSize) {
    this.sectorBytes = sectorBytes;
    this.durableSize = durableSize;
  }

  /** Saves the durable content of the sectors that are about to be overwritten. */
  void remember(DiskFile file, long position, int length) throws IOException {
    if (length == 0) {
      return;
    }
    long last = (position + length - 1) / sectorBytes;
    for (long sector = position / sectorBytes; sector <= last; sector++) {
      byte[] earlier = markedClean.remove(sector);
      if (durable.containsKey(sector)) {
        continue;
      }
      durable.put(sector, earlier != null ? earlier : content(file, sector));
    }
  }

  /**
   * Records that all writes so far are durable, except for the sectors covered by a failed force.
   */
  void forced(long size) {
    durable.clear();
    durableSize = size;
  }

  /**
   * Simulates a failed force on Linux: the kernel marks the dirty sectors as clean, so that no
   * later force writes them.
   */
  void markedCleanByFailure() {
    durable.forEach(markedClean::putIfAbsent);
    durable.clear();
  }

  /** Reverts the sectors that do not survive the power loss. */
  void applyPowerLoss(Path path, Random random, double survival) throws IOException {
    markedCleanByFailure();
    try (DiskFile file = Disk.real().open(path)) {
      long writtenSize = file.size();
      long size = durableSize;
      for (Map.Entry<Long, byte[]> sector : markedClean.entrySet()) {
        long position = sector.getKey() * sectorBytes;
        if (random.nextDouble() < survival) {
          size = Math.max(size, Math.min(writtenSize, position + sectorBytes));
        } else {
          byte[] lost = new byte[(int) Math.min(sectorBytes, writtenSize - position)];
          byte[] kept = sector.getValue();
          System.arraycopy(kept, 0, lost, 0, Math.min(kept.length, lost.length));
          file.write(ByteBuffer.wrap(lost), position);
        }
      }
      truncate(path, size);
    }
    markedClean.clear();
  }

  /**
   * Returns the content of a sector. The result is shorter or empty beyond the durable end of the
   * file.
   */
  private byte[] content(DiskFile file, long sector) throws IOException {
    long position = sector * sectorBytes;
    long inside = Math.min(durableSize, file.size()) - position;
    ByteBuffer content = ByteBuffer.allocate(Math.clamp(inside, 0, sectorBytes));
    file.readWhole(content, position);
    return content.array();
  }

  private static void truncate(Path path, long size) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
      channel.truncate(size);
    }
  }
}
