package io.escrowmq.archive.format;

import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Builds one archive object in memory: compressed blocks of messages, a key table and an index.
 * Single-use and not thread-safe.
 */
public final class ObjectBuilder {

  /** The uncompressed size at which a block ends. */
  public static final int BLOCK_BYTES = 256 << 10;

  private static final int MAX_BLOCKS = 4096;

  /**
   * The highest compression ratio that {@link #countedBytes} takes into account. This limit bounds
   * the local data that must accumulate to fill one object, however well the messages compress.
   */
  private static final int MAX_COUNTED_RATIO = 8;

  private final List<BlockEntry> blocks = new ArrayList<>();
  private final List<CompressedBlock> contents = new ArrayList<>();
  private long sizeBytes;
  private long plainBytes;

  /** Adds a block. The blocks of a queue must be added in offset order. */
  public BlockEntry add(CompressedBlock block) {
    blocks.add(block.entry);
    contents.add(block);
    sizeBytes += block.stored.length + block.keys.sizeBytes();
    plainBytes += block.entry.plainBytes();
    return block.entry;
  }

  /** Returns the blocks in the order in which they were added. */
  public List<BlockEntry> blocks() {
    return List.copyOf(blocks);
  }

  /** Returns the size of the object without its index. */
  public long sizeBytes() {
    return sizeBytes;
  }

  /** Returns the size that counts against the target size of an object. */
  public long countedBytes() {
    return Math.max(sizeBytes(), plainBytes / MAX_COUNTED_RATIO);
  }

  /** Whether no further block fits, if {@code pendingBlocks} are still to be added. */
  public boolean isFull(long targetBytes, int pendingBlocks) {
    return countedBytes() >= targetBytes || blocks.size() + pendingBlocks >= MAX_BLOCKS;
  }

  /** Returns the object's bytes, and frees the builder's own copies of the blocks. */
  public byte[] build(String name, String topic, Bytes previousSha256) {
    contents.sort(Comparator.comparingInt(it -> it.entry.queue()));
    List<BlockEntry> placed = new ArrayList<>();
    int position = 0;
    for (CompressedBlock block : contents) {
      placed.add(block.entry.at(position));
      position = placed.getLast().endPosition();
    }
    byte[] table = KeyTable.encode(contents.stream().map(it -> it.keys).toList());
    byte[] tail =
        new ObjectIndex(name, topic, previousSha256, placed, KeyTable.pages(table, position))
            .encode(position + table.length);
    ByteBuffer object = ByteBuffer.allocate(position + table.length + tail.length);
    contents.forEach(block -> object.put(block.stored));
    contents.clear();
    return object.put(table).put(tail).array();
  }
}
