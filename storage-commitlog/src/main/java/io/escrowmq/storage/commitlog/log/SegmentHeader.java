package io.escrowmq.storage.commitlog.log;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The first page of a segment file.
 *
 * <pre>
 * 0 magic "EMQSEGMT"  8 format version  12 CRC32C of the following fields  16 store id
 * 24 base position  32 capacity bytes  40 created ms  48 salt, in version 3 only
 * </pre>
 *
 * @param storeId the random id of the store, the same in all its segments
 * @param base the log position of the file's first byte
 * @param capacity the length of the file
 * @param createdMs the creation time, in milliseconds since the epoch
 * @param kind the kind of log, which determines the format version
 * @param salt the {@linkplain SegmentFrameCodec salt} of a recycled segment, otherwise 0
 */
record SegmentHeader(
    long storeId, long base, long capacity, long createdMs, LogKind kind, int salt) {

  /** The space reserved for the header; frames begin after it. */
  static final int BYTES = 4096;

  private static final long MAGIC = 0x454D515345474D54L;
  private static final int FIELDS = 16;
  private static final int SALT = 48;

  /** The format version of a recycled segment. Only the log of a single node recycles segments. */
  private static final int RECYCLED_VERSION = 3;

  ByteBuffer encode() {
    int version = salt == 0 ? kind.version() : RECYCLED_VERSION;
    ByteBuffer page = ByteBuffer.allocate(BYTES);
    page.putLong(0, MAGIC).putInt(8, version);
    page.putLong(FIELDS, storeId);
    page.putLong(FIELDS + 8, base);
    page.putLong(FIELDS + 16, capacity);
    page.putLong(FIELDS + 24, createdMs);
    page.putInt(SALT, salt);
    page.putInt(12, checksum(page, version));
    return page;
  }

  /** Decodes a header. Returns empty if the page is not a valid header. */
  static Optional<SegmentHeader> decode(ByteBuffer page) {
    if (page.limit() < SALT + Integer.BYTES || page.getLong(0) != MAGIC) {
      return Optional.empty();
    }
    int version = page.getInt(8);
    return kindOf(version)
        .filter(_ -> page.getInt(12) == checksum(page, version))
        .map(kind ->
            new SegmentHeader(
                page.getLong(FIELDS),
                page.getLong(FIELDS + 8),
                page.getLong(FIELDS + 16),
                page.getLong(FIELDS + 24),
                kind,
                version == RECYCLED_VERSION ? page.getInt(SALT) : 0));
  }

  private static int checksum(ByteBuffer page, int version) {
    int end = version == RECYCLED_VERSION ? SALT + Integer.BYTES : SALT;
    return RecordChecksums.crc(page.duplicate(), FIELDS, end);
  }

  private static Optional<LogKind> kindOf(int version) {
    return version == RECYCLED_VERSION
        ? Optional.of(LogKind.SINGLE)
        : Arrays.stream(LogKind.values()).filter(kind -> kind.version() == version).findFirst();
  }
}
