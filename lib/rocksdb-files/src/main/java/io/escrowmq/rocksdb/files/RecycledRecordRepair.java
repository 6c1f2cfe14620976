package io.escrowmq.rocksdb.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repairs damage on which RocksDB would loop forever. Since 9.x, when its log reader meets a
 * recyclable record type in a log that is not recycled, it does not advance past the record
 * (facebook/rocksdb issue 13333), so opening never returns. One flipped bit or a torn tail is
 * enough to cause this, and no store here has legitimate records of these types. Before RocksDB
 * opens the files, the type of such a record is changed to an unused value. The record's checksum
 * is then wrong, which RocksDB handles like any other damage.
 *
 * <p>The log format, from RocksDB's page "Write Ahead Log File Format": blocks of 32 KiB; records
 * of a masked CRC32C (4 bytes, of type and payload), a length (2), a type (1) and the payload, all
 * little endian; no record crosses a block, and fewer than 7 bytes at a block's end are unused.
 * Manifests have the same format.
 */
public final class RecycledRecordRepair {

  private static final Logger LOG = LoggerFactory.getLogger(RecycledRecordRepair.class);
  private static final int BLOCK_BYTES = 32 * 1024;
  private static final int HEADER_BYTES = 7;
  private static final int TYPE_AT = 6;
  private static final int CHECKSUM_MASK = 0xa282ead8;

  /**
   * The recyclable record types: full, first, middle, last, timestamp sizes, and predecessor log.
   */
  private static final Set<Integer> RECYCLED_TYPES = Set.of(5, 6, 7, 8, 11, 131);

  private static final byte NO_TYPE = 127;

  private final Path directory;

  /** The location and value of the type byte of a record on which RocksDB would loop. */
  public record RecyclableRecord(Path file, long position, int type) {}

  public RecycledRecordRepair(Path directory) {
    this.directory = directory;
  }

  /**
   * Turns every recyclable record into an ordinary damaged record. Does nothing if the store is in
   * use.
   */
  public void repair() throws IOException {
    if (!Files.isDirectory(directory)) {
      return;
    }
    List<RecyclableRecord> recyclableRecord = find();
    if (recyclableRecord.isEmpty()) {
      return;
    }
    // The LOCK file is opened only when a repair is needed, because closing the file would release
    // the lock of a database that this process has open.
    Path lockFile = directory.resolve("LOCK");
    try (FileChannel channel =
            FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = channel.tryLock()) {
      if (lock == null) {
        return;
      }
      for (RecyclableRecord record : recyclableRecord) {
        overwrite(record);
      }
    }
  }

  /** Returns the recyclable records that RocksDB's log reader would reach. */
  public List<RecyclableRecord> find() throws IOException {
    List<RecyclableRecord> recyclableRecord = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(RecycledRecordRepair::isLog).sorted().toList()) {
        scan(file, recyclableRecord);
      }
    }
    return recyclableRecord;
  }

  private static boolean isLog(Path file) {
    String name = file.getFileName().toString();
    return name.endsWith(".log") || name.startsWith("MANIFEST-");
  }

  private static void scan(Path file, List<RecyclableRecord> recyclableRecord) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      for (long start = 0; start < channel.size(); start += BLOCK_BYTES) {
        block.clear();
        while (block.hasRemaining() && channel.read(block, start + block.position()) > 0) {
          // Reads until the block or the file ends.
        }
        block.flip();
        int at = firstRecycledRecord(block);
        if (at >= 0) {
          int type = Byte.toUnsignedInt(block.get(at + TYPE_AT));
          recyclableRecord.add(new RecyclableRecord(file, start + at + TYPE_AT, type));
        }
      }
    }
  }

  /**
   * Returns the start of the first recyclable record in the block, or -1. The search stops at a
   * record that is damaged in another way.
   */
  private static int firstRecycledRecord(ByteBuffer block) {
    int at = 0;
    while (block.limit() - at >= HEADER_BYTES) {
      int type = Byte.toUnsignedInt(block.get(at + TYPE_AT));
      if (RECYCLED_TYPES.contains(type)) {
        return at;
      }
      int length = Short.toUnsignedInt(block.getShort(at + Integer.BYTES));
      int end = at + HEADER_BYTES + length;
      boolean isEmpty = type == 0 && length == 0;
      if (isEmpty
          || end > block.limit()
          || block.getInt(at) != checksum(block, at + TYPE_AT, end)) {
        return -1;
      }
      at = end;
    }
    return -1;
  }

  private static int checksum(ByteBuffer block, int from, int to) {
    CRC32C crc = new CRC32C();
    crc.update(block.slice(from, to - from));
    return Integer.rotateRight((int) crc.getValue(), 15) + CHECKSUM_MASK;
  }

  private static void overwrite(RecyclableRecord record) throws IOException {
    LOG.warn(
        "{} is damaged; changing byte {} from {} to {}, because RocksDB would otherwise"
            + " loop forever",
        record.file(),
        record.position(),
        record.type(),
        NO_TYPE);
    try (FileChannel channel = FileChannel.open(record.file(), StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(new byte[] {NO_TYPE}), record.position());
      channel.force(false);
    }
  }
}
