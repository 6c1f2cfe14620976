package io.escrowmq.archive.format;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The index at the end of an object.
 *
 * @param name the object's full name; readers compare it to detect a renamed or replaced object
 * @param previousSha256 the digest of the topic's previous object; empty for the first
 * @param blocks sorted by queue, then by offset
 */
public record ObjectIndex(
    String name,
    String topic,
    Bytes previousSha256,
    List<BlockEntry> blocks,
    List<KeyPage> keyPages) {

  /** The size of the largest valid object. */
  public static final int MAX_OBJECT_BYTES = 256 << 20;

  static final int FOOTER_BYTES = 24;

  private static final int VERSION = 1;
  private static final int MAGIC = 0x454D5141;
  private static final int ZLIB = 1;

  /** A page of the sorted key table, with the hashes of its first and last entries. */
  public record KeyPage(long firstHash, long lastHash, int position, int entries, int crc) {

    static final int MAX_ENTRIES = 512;

    private void write(ByteWriter out) {
      out.number(firstHash).number(lastHash).number(position).number(entries).int32(crc);
    }

    private static KeyPage read(ByteReader in) {
      return new KeyPage(
          in.number(),
          in.number(),
          in.between(0, MAX_OBJECT_BYTES),
          in.between(1, MAX_ENTRIES),
          in.int32());
    }
  }

  /** Returns the index and the footer, for an index that starts at the given position. */
  byte[] encode(int position) {
    ByteWriter out =
        new ByteWriter().text(name).text(topic).number(ZLIB).bytes(previousSha256.toArray());
    byte[] index = out.list(blocks, BlockEntry::write).list(keyPages, KeyPage::write).toArray();
    return out.int64(position)
        .int32(index.length)
        .int32(ObjectChecksums.crc32c(index, 0, index.length))
        .int32(VERSION)
        .int32(MAGIC)
        .toArray();
  }

  /**
   * Parses the footer at the end of {@code tail}, and returns the size of the index plus the
   * footer.
   */
  static int tailBytes(byte[] tail, long objectBytes) {
    ByteReader footer = new ByteReader(tail, tail.length - FOOTER_BYTES, tail.length);
    long position = footer.int64();
    long length = footer.uint32();
    int _ = footer.int32();
    int version = footer.int32();
    if (footer.int32() != MAGIC
        || position < 0
        || position + length + FOOTER_BYTES != objectBytes) {
      throw new IllegalArgumentException("the footer is invalid");
    }
    if (version != VERSION) {
      throw new IllegalArgumentException("the format version " + version + " needs a newer server");
    }
    return (int) length + FOOTER_BYTES;
  }

  /**
   * Decodes the index, which starts at {@code from} in {@code tail}, the last bytes of an object.
   */
  static ObjectIndex decode(byte[] tail, int from) {
    int end = tail.length - FOOTER_BYTES;
    if (ObjectChecksums.crc32c(tail, from, end - from)
        != ByteBuffer.wrap(tail).getInt(end + Long.BYTES + Integer.BYTES)) {
      throw new IllegalArgumentException("the index does not match its checksum");
    }
    ByteReader in = new ByteReader(tail, from, end);
    String name = in.text();
    String topic = in.text();
    if (in.number() != ZLIB) {
      throw new IllegalArgumentException("the compression method needs a newer server");
    }
    return new ObjectIndex(
        name, topic, Bytes.wrap(in.bytes()), in.list(BlockEntry::read), in.list(KeyPage::read));
  }
}
