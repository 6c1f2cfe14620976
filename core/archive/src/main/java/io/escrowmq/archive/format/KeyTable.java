package io.escrowmq.archive.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Message;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Collects the keys and unique ids of an object's messages. An entry is one number: a hash in the
 * upper 48 bits, and a block's number in the lower 16. Not thread-safe.
 */
final class KeyTable {

  static final int BLOCK_BITS = 16;
  static final int BLOCK_MASK = (1 << BLOCK_BITS) - 1;

  private final MessageDigest sha256 = HashFunctions.newSha256();
  private final LongStream.Builder entries = LongStream.builder();
  private long sizeBytes;

  long hash(String key) {
    return ByteBuffer.wrap(sha256.digest(key.getBytes(UTF_8))).getLong() >> BLOCK_BITS;
  }

  void add(Message message, int block) {
    message.keys().forEach(key -> add(key, block));
    message.uniqueKey().ifPresent(id -> add(id, block));
  }

  private void add(String key, int block) {
    entries.add((hash(key) << BLOCK_BITS) | block);
    sizeBytes += Long.BYTES;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Returns the sorted table, with each block number {@code i} replaced by {@code finalNumbers[i]},
   * the block's index in the finished object.
   */
  byte[] encode(int[] finalNumbers) {
    ByteBuffer table = ByteBuffer.allocate((int) sizeBytes);
    entries
        .build()
        .map(entry -> (entry & ~(long) BLOCK_MASK) | finalNumbers[(int) entry & BLOCK_MASK])
        .sorted()
        .forEach(table::putLong);
    return table.array();
  }

  /** Describes the pages of an encoded table that starts at the given position of its object. */
  static List<ObjectIndex.KeyPage> pages(byte[] table, int position) {
    int pageBytes = ObjectIndex.KeyPage.MAX_ENTRIES * Long.BYTES;
    ByteBuffer sorted = ByteBuffer.wrap(table);
    List<ObjectIndex.KeyPage> pages = new ArrayList<>();
    for (int from = 0; from < table.length; from += pageBytes) {
      int length = Math.min(pageBytes, table.length - from);
      pages.add(
          new ObjectIndex.KeyPage(
              sorted.getLong(from) >> BLOCK_BITS,
              sorted.getLong(from + length - Long.BYTES) >> BLOCK_BITS,
              position + from,
              length / Long.BYTES,
              ObjectChecksums.crc32c(table, from, length)));
    }
    return pages;
  }
}
