package io.escrowmq.storage.raft.entries;

import io.escrowmq.codec.HashFunctions;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The first page of an entry file. Files are identified by their number rather than their name,
 * because they are reused. The page holds the file's two newest headers, at 0 and at 2048, so that
 * one of them is intact while the other is being written.
 *
 * <pre>
 * 0 magic "EMQENTRY"  8 format version  12 CRC32C of bytes 16 to 56
 * 16 number  24 number of the previous file  32 index of the first entry  40 first index needed
 * 48 number of times that the file's header was written
 * </pre>
 *
 * Later files have higher numbers; 0 means none. The previous file may still contain truncated
 * entries at or after this file's first index.
 */
record FileHeader(long number, long previous, long first, long kept, long writes) {

  /** The space reserved for the headers. Records begin after it. */
  static final int PAGE_BYTES = 4096;

  /** Represents the predecessor of the first file, and a file that was never started. */
  static final FileHeader UNUSED = new FileHeader(0, 0, 1, 1, 0);

  private static final int SLOTS = 2;
  private static final int SLOT_BYTES = PAGE_BYTES / SLOTS;
  private static final long MAGIC = 0x454D51454E545259L;
  private static final int VERSION = 1;
  private static final int FIELDS = 16;
  private static final int END = 56;

  /** Returns the header's position in the file. */
  int position() {
    return (int) (writes % SLOTS) * SLOT_BYTES;
  }

  ByteBuffer encode() {
    ByteBuffer header = ByteBuffer.allocate(SLOT_BYTES);
    header.putLong(0, MAGIC).putInt(8, VERSION);
    header.putLong(FIELDS, number).putLong(24, previous).putLong(32, first).putLong(40, kept);
    header.putLong(48, writes);
    header.putInt(12, crc(header, 0));
    return header;
  }

  /** Returns the newest intact header of a page, or empty if there is none. */
  static Optional<FileHeader> decode(ByteBuffer page) {
    return IntStream.range(0, SLOTS)
        .map(slot -> slot * SLOT_BYTES)
        .filter(at ->
            page.limit() >= at + END
                && page.getLong(at) == MAGIC
                && page.getInt(at + 8) == VERSION
                && page.getInt(at + 12) == crc(page, at))
        .mapToObj(at -> fields(page, at))
        .max(Comparator.comparingLong(FileHeader::writes));
  }

  private static FileHeader fields(ByteBuffer page, int at) {
    return new FileHeader(
        page.getLong(at + FIELDS),
        page.getLong(at + 24),
        page.getLong(at + 32),
        page.getLong(at + 40),
        page.getLong(at + 48));
  }

  private static int crc(ByteBuffer page, int at) {
    return HashFunctions.crc32c(page.duplicate().limit(at + END).position(at + FIELDS));
  }
}
