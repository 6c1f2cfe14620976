package io.escrowmq.archive.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/**
 * Collects the keys and unique ids of a block's messages, and merges those of all blocks into an
 * object's table. An entry is one number: a hash in the upper 48 bits, and a block's number in the
 * lower 16. Not thread-safe.
 */
final class KeyTable {

  static final int BLOCK_BITS = 16;
  static final int BLOCK_MASK = (1 << BLOCK_BITS) - 1;

  private final MessageDigest sha256 = HashFunctions.newSha256();
  private final LongStream.Builder hashes = LongStream.builder();
  private long sizeBytes;

  long hash(String key) {
    return ByteBuffer.wrap(sha256.digest(key.getBytes(UTF_8))).getLong() >> BLOCK_BITS;
  }

  /** Adds a message, or the entries of a record batch without unpacking their bodies. */
  void add(Message record) {
    String shared = record.propertiesText();
    if (!record.isRecordBatch()) {
      addProperties(shared);
      return;
    }
    RecordBatch batch = RecordBatch.of(record);
    for (EntryCursor entry = batch.entries(); entry.next(); ) {
      String own = entry.propertiesText();
      if (batch.hasSequentialIds()) {
        own =
            MessageProperties.append(
                own, MessageProperties.UNIQUE_KEY, batch.sequentialId(entry.index()));
      }
      addProperties(own.concat(shared));
    }
  }

  private void addProperties(String text) {
    for (String key :
        MessageProperties.find(text, MessageProperties.KEYS).orElse("").split(" ", -1)) {
      if (!key.isEmpty()) {
        addKey(key);
      }
    }
    MessageProperties.find(text, MessageProperties.UNIQUE_KEY).ifPresent(this::addKey);
  }

  private void addKey(String key) {
    hashes.add(hash(key));
    sizeBytes += Long.BYTES;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /** Returns the sorted table of an object whose blocks have these keys. Consumes the arguments. */
  static byte[] encode(List<KeyTable> blocks) {
    int tableBytes = (int) blocks.stream().mapToLong(KeyTable::sizeBytes).sum();
    long[] entries = new long[tableBytes / Long.BYTES];
    int count = 0;
    for (int block = 0; block < blocks.size(); block++) {
      for (long hash : blocks.get(block).hashes.build().toArray()) {
        entries[count++] = (hash << BLOCK_BITS) | block;
      }
    }
    Arrays.sort(entries);
    ByteBuffer table = ByteBuffer.allocate(tableBytes);
    table.asLongBuffer().put(entries);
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
