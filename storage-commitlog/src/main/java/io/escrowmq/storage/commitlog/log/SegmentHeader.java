package io.escrowmq.storage.commitlog.log;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The first page of a segment file.
 *
 * <pre>
 * 0 magic "EMQSEGMT"  8 format version  12 CRC32C of bytes 16 to 48  16 store id
 * 24 base position  32 capacity bytes  40 created ms
 * </pre>
 *
 * @param storeId the random id of the store, the same in all its segments
 * @param base the log position of the file's first byte
 * @param capacity the length of the file
 * @param createdMs the creation time, in milliseconds since the epoch
 * @param kind the kind of log, which determines the format version
 */
record SegmentHeader(long storeId, long base, long capacity, long createdMs, LogKind kind) {

  /** The space reserved for the header; frames begin after it. */
  static final int BYTES = 4096;

  private static final long MAGIC = 0x454D515345474D54L;
  private static final int FIELDS = 16;
  private static final int END = 48;

  ByteBuffer encode() {
    ByteBuffer page = ByteBuffer.allocate(BYTES);
    page.putLong(0, MAGIC).putInt(8, kind.version());
    page.putLong(FIELDS, storeId);
    page.putLong(FIELDS + 8, base);
    page.putLong(FIELDS + 16, capacity);
    page.putLong(FIELDS + 24, createdMs);
    page.putInt(12, RecordChecksums.crc(page.duplicate(), FIELDS, END));
    return page;
  }

  /** Decodes a header. Returns empty if the page is not a valid header. */
  static Optional<SegmentHeader> decode(ByteBuffer page) {
    boolean valid =
        page.limit() >= END
            && page.getLong(0) == MAGIC
            && kindOf(page).isPresent()
            && page.getInt(12) == RecordChecksums.crc(page.duplicate(), FIELDS, END);
    return valid
        ? Optional.of(
            new SegmentHeader(
                page.getLong(FIELDS),
                page.getLong(FIELDS + 8),
                page.getLong(FIELDS + 16),
                page.getLong(FIELDS + 24),
                kindOf(page).orElseThrow()))
        : Optional.empty();
  }

  private static Optional<LogKind> kindOf(ByteBuffer page) {
    int version = page.getInt(8);
    return Arrays.stream(LogKind.values()).filter(kind -> kind.version() == version).findFirst();
  }
}
