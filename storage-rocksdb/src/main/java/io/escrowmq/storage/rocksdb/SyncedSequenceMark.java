package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * A 16-byte file beside the database, with the RocksDB sequence number of the last synced group and
 * a checksum of that number. RocksDB stops replaying its log at the first damage and cannot
 * distinguish a torn tail from lost data; this number lets the engine distinguish them. The file is
 * written after the sync and is never synced itself, so its value may be stale but is never too
 * high. Confined to one thread.
 */
final class SyncedSequenceMark implements AutoCloseable {

  private static final int BYTES = 2 * Long.BYTES;

  private final Path file;
  private final FileChannel channel;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(BYTES);

  private SyncedSequenceMark(Path file, FileChannel channel) {
    this.file = file;
    this.channel = channel;
  }

  /**
   * Opens the file, or creates it at its full size, because the disk may be full when the first
   * sequence number is written.
   */
  static SyncedSequenceMark open(Path file) throws IOException {
    FileChannel channel =
        FileChannel.open(
            file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
    try {
      if (channel.size() < BYTES) {
        int _ = channel.write(ByteBuffer.allocate(BYTES), 0);
      }
    } catch (IOException e) {
      channel.close();
      throw e;
    }
    return new SyncedSequenceMark(file, channel);
  }

  /** Returns the last number written, or 0 if none can be read. */
  long read() throws IOException {
    buffer.clear();
    if (channel.read(buffer, 0) != BYTES) {
      return 0;
    }
    long sequence = buffer.getLong(0);
    return buffer.getLong(Long.BYTES) == checksum(sequence) ? sequence : 0;
  }

  /** Throws {@code Corrupt} if the database was not recovered up to the marked sequence number. */
  void check(long recoveredSequence) throws IOException {
    long marked = read();
    if (recoveredSequence < marked) {
      throw new StorageException.Corrupt(
          ("%s was recovered only up to sequence number %s, but %s had been synced: the"
                  + " write-ahead log is damaged")
              .formatted(file.getParent(), recoveredSequence, marked));
    }
  }

  /** Records that all changes up to the sequence number are durable. */
  void advance(long sequence) {
    buffer.clear();
    buffer.putLong(sequence).putLong(checksum(sequence)).flip();
    try {
      channel.write(buffer, 0);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write " + file, e);
    }
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }

  private static long checksum(long sequence) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(sequence).flip());
    return crc.getValue() << 32 | 1;
  }
}
