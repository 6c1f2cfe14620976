package io.escrowmq.spi.storage.batch;

/**
 * The layout of a record batch's payload; see {@code docs/internals/formats/record-batches.md}.
 * Big-endian.
 *
 * <pre>
 * 0 int32 total length     6 uint16 entry count               16 first id (16 bytes)
 * 4 uint8 version          8 int32 entry table length         32 entry table, then the bodies
 * 5 uint8 attributes      12 int32 uncompressed bodies length
 * </pre>
 */
final class PayloadLayout {

  static final int LENGTH = 0;
  static final int VERSION = 4;
  static final int ATTRIBUTES = 5;
  static final int COUNT = 6;
  static final int TABLE_BYTES = 8;
  static final int BODIES_BYTES = 12;
  static final int FIRST_ID = 16;
  static final int ID_BYTES = 16;
  static final int TABLE = 32;

  static final int CURRENT_VERSION = 1;

  /** Attribute bit: the bodies are one zlib stream. Bits 1 and 2 are reserved for other codecs. */
  static final int ZLIB = 0x1;

  /** Attribute bit: the id of an entry is the first id plus the entry's index. */
  static final int SEQUENTIAL_IDS = 0x8;

  /**
   * Set in an entry's second varint if the entry's born time differs from the envelope's. The two
   * low bits of that varint are flags, and the higher bits hold the length of the entry's
   * properties.
   */
  static final int HAS_TIME_DELTA = 0x1;

  static final int HAS_FLAG = 0x2;
  static final int PROPERTIES_SHIFT = 2;

  private PayloadLayout() {}
}
