package io.escrowmq.light.internal;

/**
 * The constants of a record batch's payload; see {@code docs/internals/formats/record-batches.md}.
 */
final class RecordBatchFormat {

  static final int VERSION = 1;
  static final int HEADER_BYTES = 32;
  static final int FIRST_ID_AT = 16;
  static final int ID_BYTES = 16;
  static final int MAX_ENTRIES = 256;

  /** The maximum size of a payload, both before and after compression. */
  static final int MAX_BYTES = 64 << 10;

  /** The value of the header's attributes field for bodies that are compressed with zlib. */
  static final int CODEC_ZLIB = 1;

  /** The bit in the header's attributes field that says that the message ids are consecutive. */
  static final int SEQUENTIAL_IDS = 0x8;

  /**
   * The flag of an entry that has a timestamp delta. This flag and {@link #HAS_FLAG} are the two
   * low bits of the varint that holds the entry's properties length.
   */
  static final int HAS_TIME_DELTA = 1;

  static final int HAS_FLAG = 2;
  static final int PROPERTIES_SHIFT = 2;

  private RecordBatchFormat() {}
}
