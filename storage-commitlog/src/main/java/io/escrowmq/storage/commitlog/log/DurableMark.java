package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongSupplier;

/**
 * A hint file that records the position up to which the log was synced. It is written after each
 * sync but not synced itself, so it is exact after a process kill and at worst stale after a power
 * loss. It lets recovery distinguish damage to acknowledged data from a torn tail.
 *
 * <pre>0 store id  8 position  16 CRC32C of bytes 0 to 16</pre>
 */
public final class DurableMark implements AutoCloseable {

  private static final int BYTES = 24;
  private static final int CRC = 16;

  private final DiskFile file;
  private final LongSupplier storeId;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BYTES);

  /**
   * Opens or creates the file at its full size, because failing to extend it later on a full disk
   * would look like a device failure.
   *
   * @param storeId supplies the store id, since an empty replica may adopt another member's id
   */
  public DurableMark(Disk disk, Path path, LongSupplier storeId) throws IOException {
    this.file = disk.open(path);
    this.storeId = storeId;
    try {
      if (file.size() < BYTES) {
        file.write(ByteBuffer.allocate(BYTES), 0);
      }
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  /**
   * Creates the file with the given synced position, for a store that is not open, such as a
   * backup.
   */
  public static void create(Path path, long storeId, long position) throws IOException {
    try (DurableMark mark = new DurableMark(Disk.real(), path, () -> storeId)) {
      mark.write(position);
    }
  }

  /** Returns the last position written, or 0 if the file has no valid position. */
  public long read() throws IOException {
    ByteBuffer read = ByteBuffer.allocate(BYTES);
    file.readWhole(read, 0);
    boolean valid =
        !read.hasRemaining()
            && read.getLong(0) == storeId.getAsLong()
            && read.getInt(CRC) == RecordChecksums.crc(read.duplicate().clear(), 0, CRC);
    return valid ? read.getLong(8) : 0;
  }

  void write(long position) throws IOException {
    buffer.clear();
    buffer.putLong(0, storeId.getAsLong()).putLong(8, position);
    buffer.putInt(CRC, RecordChecksums.crc(buffer, 0, CRC));
    buffer.putInt(CRC + 4, 0);
    buffer.clear();
    file.write(buffer, 0);
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
