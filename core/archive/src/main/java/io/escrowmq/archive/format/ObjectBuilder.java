package io.escrowmq.archive.format;

import io.escrowmq.codec.ZlibCodec;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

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
  private final List<byte[]> contents = new ArrayList<>();
  private final KeyTable keys = new KeyTable();
  private final Runnable yieldPoint;
  private long storedBytes;
  private long plainBytes;

  /** Creates a builder that calls {@code yieldPoint} many times while it compresses a block. */
  public ObjectBuilder(Runnable yieldPoint) {
    this.yieldPoint = yieldPoint;
  }

  /**
   * Adds a block.
   *
   * @param records consecutive messages or record batches of one queue; not used after the call
   */
  public BlockEntry add(List<Message> records) {
    ByteBuffer plain = ByteBuffer.allocate(records.stream().mapToInt(Message::size).sum());
    for (Message record : records) {
      plain.put(record.bytes());
      MessageBlock.unpack(record).forEach(message -> keys.add(message, blocks.size()));
    }
    byte[] stored = ZlibCodec.compressInSlices(plain.array(), yieldPoint);
    Message first = records.getFirst();
    Message last = records.getLast();
    BlockEntry block =
        new BlockEntry(
            first.queue(),
            first.queueOffset(),
            MessageBlock.endOffset(last),
            first.storeTimeMs(),
            last.storeTimeMs(),
            0,
            stored.length,
            plain.capacity(),
            ObjectChecksums.crc32c(stored, 0, stored.length));
    blocks.add(block);
    contents.add(stored);
    storedBytes += stored.length;
    plainBytes += plain.capacity();
    return block;
  }

  /** Returns the size of the object without its index. */
  public long sizeBytes() {
    return storedBytes + keys.sizeBytes();
  }

  /** Returns the size that counts against the target size of an object. */
  public long countedBytes() {
    return Math.max(sizeBytes(), plainBytes / MAX_COUNTED_RATIO);
  }

  public boolean isFull(long targetBytes) {
    return countedBytes() >= targetBytes || blocks.size() >= MAX_BLOCKS;
  }

  /** Returns the object's bytes, and frees the builder's own copies of the blocks. */
  public byte[] build(String name, String topic, Bytes previousSha256) {
    List<Integer> order =
        IntStream.range(0, blocks.size())
            .boxed()
            .sorted(Comparator.comparingInt(it -> blocks.get(it).queue()))
            .toList();
    int[] finalNumbers = new int[order.size()];
    List<BlockEntry> placed = new ArrayList<>();
    int position = 0;
    for (int added : order) {
      finalNumbers[added] = placed.size();
      placed.add(blocks.get(added).at(position));
      position = placed.getLast().endPosition();
    }
    byte[] table = keys.encode(finalNumbers);
    byte[] tail =
        new ObjectIndex(name, topic, previousSha256, placed, KeyTable.pages(table, position))
            .encode(position + table.length);
    ByteBuffer object = ByteBuffer.allocate(position + table.length + tail.length);
    order.forEach(added -> object.put(contents.get(added)));
    contents.clear();
    return object.put(table).put(tail).array();
  }
}
