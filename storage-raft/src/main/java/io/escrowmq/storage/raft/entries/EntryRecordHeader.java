package io.escrowmq.storage.raft.entries;

import io.escrowmq.codec.HashFunctions;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The header that precedes each entry in a file. Records begin at multiples of 8.
 *
 * <pre>
 * 0 CRC32C of the file's number and bytes 4 to 40  4 length of the entry  8 index
 * 16 last index synced before this write  24 open count  28 1 if marked  32 CRC32C of the entry
 * </pre>
 *
 * {@code openCount} counts how often the file had been opened, so leftovers of an interrupted write
 * have a lower value than later records. The mark identifies Raft configuration entries, whose
 * indexes are collected when the log is opened.
 */
record EntryRecordHeader(
    int length, long index, long synced, int openCount, boolean marked, int bodyCrc) {

  static final int BYTES = 40;
  private static final int ALIGNMENT = 8;

  /** Returns the size of the whole record in bytes. */
  long recordBytes() {
    return recordBytes(length);
  }

  static long recordBytes(int length) {
    return (BYTES + (long) length + ALIGNMENT - 1) & -ALIGNMENT;
  }

  /** Appends the header to the buffer. */
  void encode(long file, ByteBuffer target) {
    int at = target.position();
    target.putInt(0).putInt(length).putLong(index).putLong(synced);
    target.putInt(openCount).putInt(marked ? 1 : 0).putInt(bodyCrc).putInt(0);
    target.putInt(at, crc(file, target, at));
  }

  /** Decodes a header, or returns null if there is no valid header of this file at the position. */
  static @Nullable EntryRecordHeader decode(long file, ByteBuffer source, int at) {
    int length = source.getInt(at + 4);
    if (length < 0 || source.getInt(at) != crc(file, source, at)) {
      return null;
    }
    return new EntryRecordHeader(
        length,
        source.getLong(at + 8),
        source.getLong(at + 16),
        source.getInt(at + 24),
        source.getInt(at + 28) != 0,
        source.getInt(at + 32));
  }

  /** Returns the index field of a possible header at the position, as a quick pre-check. */
  static long index(ByteBuffer source, int at) {
    return source.getLong(at + 8);
  }

  private static int crc(long file, ByteBuffer source, int at) {
    return HashFunctions.crc32c(
        ByteBuffer.allocate(Long.BYTES).putLong(0, file),
        source.duplicate().limit(at + BYTES).position(at + 4));
  }
}
