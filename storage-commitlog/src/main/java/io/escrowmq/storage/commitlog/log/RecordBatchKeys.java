package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Collects the hashes under which a record batch is indexed. All index rows point to the batch, and
 * a search reads the batch's entries. Ids that differ only in their last two characters therefore
 * share one row, under the hash that {@link MessageSeriesDetector} computes from their common
 * prefix.
 */
final class RecordBatchKeys {

  private final String topic;
  private long[] hashes = new long[1];
  private byte[] partitions = new byte[1];
  private int count;
  private String previousId = "";

  private RecordBatchKeys(String topic) {
    this.topic = topic;
  }

  /**
   * Returns the distinct hashes of a batch.
   *
   * @throws IllegalArgumentException if an entry is invalid
   */
  static IndexKeys of(String topic, RecordBatch batch) {
    RecordBatchKeys keys = new RecordBatchKeys(topic);
    if (batch.hasSequentialIds()) {
      keys.addId(batch.sequentialId(0));
    }
    for (EntryCursor entry = batch.entries(); entry.next(); ) {
      if (entry.propertiesLength() > 0 && !entry.repeatsProperties()) {
        keys.addProperties(entry.propertiesText());
      }
    }
    return keys.distinct();
  }

  private void addProperties(String properties) {
    Optional<String> id = MessageProperties.find(properties, MessageProperties.UNIQUE_KEY);
    id.ifPresent(this::addId);
    IndexKeys keys = IndexKeys.of(topic, properties, "", OptionalLong.empty());
    for (int i = 0; i < keys.size(); i++) {
      add(keys.hash(i), keys.partition(i));
    }
  }

  private void addId(String id) {
    if (!MessageSeriesDetector.haveSamePrefix(id, previousId)) {
      add(
          MessageSeriesDetector.hash(topic, id)
              .orElseGet(() -> IndexKeys.hash(topic, Field.UNIQUE_ID, id)),
          IndexKeys.partition(Field.UNIQUE_ID, id));
    }
    previousId = id;
  }

  private void add(long hash, byte partition) {
    if (count == hashes.length) {
      hashes = Arrays.copyOf(hashes, 4 * count);
      partitions = Arrays.copyOf(partitions, 4 * count);
    }
    partitions[count] = partition;
    hashes[count++] = hash;
  }

  private IndexKeys distinct() {
    // A hash table with linear probing, of the indexes of the kept hashes plus one.
    int[] table = new int[4 * Integer.highestOneBit(count)];
    int mask = table.length - 1;
    int kept = 0;
    for (int i = 0; i < count; i++) {
      int slot = (int) hashes[i] & mask;
      while (table[slot] != 0 && hashes[table[slot] - 1] != hashes[i]) {
        slot = (slot + 1) & mask;
      }
      if (table[slot] == 0) {
        hashes[kept] = hashes[i];
        partitions[kept] = partitions[i];
        table[slot] = ++kept;
      }
    }
    return IndexKeys.wrap(hashes, partitions, kept);
  }
}
