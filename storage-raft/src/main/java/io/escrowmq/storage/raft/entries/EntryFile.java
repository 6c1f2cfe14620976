package io.escrowmq.storage.raft.entries;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * One file of the log, and the positions of its entries. Space is preallocated, so that a sync does
 * not have to write a change of file size. The file grows in steps during its first use.
 */
final class EntryFile implements Closeable {

  private static final int MIN_GROWTH_BYTES = 64 * 1024;
  private static final int MAX_GROWTH_BYTES = 4 * 1024 * 1024;

  /**
   * While the writes have this average size, no space is preallocated with zeros. Preallocation
   * saves the next sync an update of the file's size, but that update is cheaper than writing this
   * many bytes twice. A single small write does not decide, because it would preallocate megabytes.
   */
  private static final int LARGE_WRITE_BYTES = 64 * 1024;

  private static final int AVERAGED_WRITES = 8;

  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(MIN_GROWTH_BYTES);

  private final Path path;
  private final DiskFile file;
  private FileHeader header;
  private int[] positions = new int[16];
  private int count;
  private final List<Long> marked = new ArrayList<>();
  private long end = FileHeader.PAGE_BYTES;
  private long size;
  private long averageWriteBytes;

  EntryFile(Path path, DiskFile file, FileHeader header) throws IOException {
    this.path = path;
    this.file = file;
    this.header = header;
    this.size = file.size();
  }

  Path path() {
    return path;
  }

  FileHeader header() {
    return header;
  }

  DiskFile file() {
    return file;
  }

  /** Returns the position after the last record. */
  long end() {
    return end;
  }

  long size() {
    return size;
  }

  /**
   * Returns the index of the last entry, or the index before {@link FileHeader#first} if the file
   * is empty.
   */
  long last() {
    return header.first() + count - 1;
  }

  List<Long> marked() {
    return marked;
  }

  /** Reads an entry, which must be in this file. */
  byte[] read(long index) throws IOException {
    int at = position(index);
    long after = index == last() ? end : position(index + 1);
    ByteBuffer record = ByteBuffer.allocate((int) (after - at));
    file.readWhole(record, at);
    EntryRecordHeader head =
        record.hasRemaining() ? null : EntryRecordHeader.decode(header.number(), record.flip(), 0);
    byte[] body = new byte[head == null ? 0 : head.length()];
    if (head == null || head.bodyCrc() != HashFunctions.crc32c(bodyOf(record, body))) {
      throw new IOException("entry " + index + " in " + path + " is damaged");
    }
    return body;
  }

  private static ByteBuffer bodyOf(ByteBuffer record, byte[] body) {
    record.get(EntryRecordHeader.BYTES, body);
    return ByteBuffer.wrap(body);
  }

  /** Returns the position of an entry, which must be in this file. */
  int position(long index) {
    return positions[(int) (index - header.first())];
  }

  /**
   * Empties the file and writes a header that makes it the newest file of the log. The header is
   * synced before this method returns.
   */
  void begin(long number, FileHeader previous, long first, long kept) throws IOException {
    header = new FileHeader(number, previous.number(), first, kept, header.writes() + 1);
    count = 0;
    marked.clear();
    end = FileHeader.PAGE_BYTES;
    writeHeader();
    file.force();
  }

  /**
   * Records in the file's header that the log's entries before this index are no longer needed, and
   * syncs.
   */
  void keep(long index) throws IOException {
    header =
        new FileHeader(
            header.number(), header.previous(), header.first(), index, header.writes() + 1);
    writeHeader();
    file.force();
  }

  void writeHeader() throws IOException {
    write(header.encode(), header.position());
  }

  /** Writes records, which become part of the file only when they are {@link #add added}. */
  void write(ByteBuffer records, long position) throws IOException {
    long after = position + records.remaining();
    file.write(records, position);
    averageWriteBytes += (after - position - averageWriteBytes) / AVERAGED_WRITES;
    if (after > size && Math.max(after - position, averageWriteBytes) < LARGE_WRITE_BYTES) {
      extend(after);
    }
    size = Math.max(size, after);
  }

  /**
   * Extends the file with zeros, so that the blocks are allocated and later writes change no file
   * system metadata.
   */
  private void extend(long from) throws IOException {
    long step = Math.clamp(size, MIN_GROWTH_BYTES, MAX_GROWTH_BYTES);
    long to = (from + step) & -MIN_GROWTH_BYTES;
    for (long at = from; at < to; ) {
      ByteBuffer zeros = ZEROS.duplicate();
      zeros.limit((int) Math.min(zeros.capacity(), to - at));
      at += zeros.remaining();
      file.write(zeros, at - zeros.remaining());
    }
    size = to;
  }

  void force() throws IOException {
    file.force();
  }

  /** Registers the next entry, which is at {@link #end}. */
  void add(EntryRecordHeader head) {
    if (count == positions.length) {
      positions = Arrays.copyOf(positions, 2 * count);
    }
    positions[count++] = Math.toIntExact(end);
    if (head.marked()) {
      marked.add(head.index());
    }
    end += head.recordBytes();
  }

  @Override
  public void close() throws IOException {
    file.close();
  }
}
