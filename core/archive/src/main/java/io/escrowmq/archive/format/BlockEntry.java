package io.escrowmq.archive.format;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.WriteBatch;

/**
 * The index entry of a block, which has consecutive messages of one queue.
 *
 * @param endOffset the offset after the last message
 * @param position the block's first byte in the object
 * @param crc the CRC-32C of the stored bytes
 */
public record BlockEntry(
    int queue,
    long firstOffset,
    long endOffset,
    long firstStoreMs,
    long lastStoreMs,
    int position,
    int storedBytes,
    int plainBytes,
    int crc) {

  /**
   * An upper bound for the size of a block. The largest block results from adding a message of the
   * maximum size to a nearly full block.
   */
  private static final int MAX_BYTES = 2 * WriteBatch.MAX_BYTES;

  BlockEntry at(int newPosition) {
    return new BlockEntry(
        queue,
        firstOffset,
        endOffset,
        firstStoreMs,
        lastStoreMs,
        newPosition,
        storedBytes,
        plainBytes,
        crc);
  }

  /** Returns the position after the block's last byte. */
  public int endPosition() {
    return position + storedBytes;
  }

  /** Whether both blocks have an offset of the same queue in common. */
  public boolean overlaps(BlockEntry other) {
    return queue == other.queue && firstOffset < other.endOffset && other.firstOffset < endOffset;
  }

  void write(ByteWriter out) {
    out.number(queue)
        .number(firstOffset)
        .number(endOffset)
        .number(firstStoreMs)
        .number(lastStoreMs);
    out.number(position).number(storedBytes).number(plainBytes).int32(crc);
  }

  static BlockEntry read(ByteReader in) {
    return new BlockEntry(
        in.between(0, Integer.MAX_VALUE),
        in.number(),
        in.number(),
        in.number(),
        in.number(),
        in.between(0, ObjectIndex.MAX_OBJECT_BYTES),
        in.between(1, MAX_BYTES),
        in.between(1, MAX_BYTES),
        in.int32());
  }
}
