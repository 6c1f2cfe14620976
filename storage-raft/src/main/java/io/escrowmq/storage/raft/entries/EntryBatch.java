package io.escrowmq.storage.raft.entries;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Entries that are written to a file together and synced once. Every write consists of whole blocks
 * in aligned memory, with zeros after the last entry. Direct I/O requires whole blocks. Without
 * direct I/O, whole blocks spare the kernel from reading a block of a reused file before a partial
 * overwrite.
 */
final class EntryBatch {

  private static final int BLOCK_BYTES = DirectIoDisk.BLOCK_BYTES;

  /** The buffer size. A larger entry takes several writes. */
  private static final int BUFFER_BYTES = 1280 * 1024;

  private static final byte[] ZEROS = new byte[BLOCK_BYTES];

  private final List<EntryRecordHeader> headers = new ArrayList<>();
  private final ByteBuffer buffer =
      ByteBuffer.allocateDirect(BUFFER_BYTES + BLOCK_BYTES).alignedSlice(BLOCK_BYTES);

  /** The file position of the buffer's first byte, which is the start of a block. */
  private long position;

  /** The file whose last, incomplete block is at the start of the buffer. */
  private @Nullable EntryFile bufferedFile;

  /** Clears the batch and positions it at the end of the file. */
  void begin(EntryFile file) throws IOException {
    headers.clear();
    if (file.equals(bufferedFile) && file.end() == end()) {
      return;
    }
    position = file.end() & -BLOCK_BYTES;
    file.file().readWhole(buffer.clear().limit((int) (file.end() - position)), position);
    if (buffer.hasRemaining()) {
      throw new IOException(file.path() + " ends inside its last entry");
    }
    buffer.limit(buffer.capacity());
    bufferedFile = file;
  }

  /** Returns the entries' record headers, in order. */
  List<EntryRecordHeader> headers() {
    return headers;
  }

  /** Returns the file position after the entries. */
  long end() {
    return position + buffer.position();
  }

  void add(EntryFile file, EntryRecordHeader head, EntryData data) throws IOException {
    long end = end() + head.recordBytes();
    if (buffer.remaining() < EntryRecordHeader.BYTES) {
      write(file);
    }
    head.encode(file.header().number(), buffer);
    put(file, ByteBuffer.wrap(data.bytes()));
    put(file, data.suffix().duplicate());
    buffer.put(ZEROS, 0, (int) (end - end()));
    headers.add(head);
  }

  private void put(EntryFile file, ByteBuffer source) throws IOException {
    while (source.remaining() > buffer.remaining()) {
      int length = buffer.remaining();
      buffer.put(source.slice(source.position(), length));
      source.position(source.position() + length);
      write(file);
    }
    buffer.put(source);
  }

  /** Writes the entries and makes them durable. */
  void sync(EntryFile file) throws IOException {
    write(file);
    file.force();
  }

  /** Writes the buffer, and keeps an incomplete last block, which the next write repeats. */
  private void write(EntryFile file) throws IOException {
    int length = buffer.position();
    int complete = length & -BLOCK_BYTES;
    buffer.put(ZEROS, 0, -length & (BLOCK_BYTES - 1));
    file.write(buffer.flip(), position);
    buffer.limit(length).position(complete).compact();
    position += complete;
  }
}
