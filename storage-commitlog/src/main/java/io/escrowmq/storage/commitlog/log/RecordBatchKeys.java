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
    IndexKeys keys = IndexKeys.of(topic, properties, OptionalLong.empty());
    for (int i = 0; i < keys.size(); i++) {
      add(keys.hash(i));
    }
  }

  private void addId(String id) {
    if (!MessageSeriesDetector.haveSamePrefix(id, previousId)) {
      add(
          MessageSeriesDetector.hash(topic, id)
              .orElseGet(() -> IndexKeys.hash(topic, Field.UNIQUE_ID, id)));
    }
    previousId = id;
  }

  private void add(long hash) {
    if (count == hashes.length) {
      hashes = Arrays.copyOf(hashes, 4 * count);
    }
    hashes[count++] = hash;
  }

  private IndexKeys distinct() {
    Arrays.sort(hashes, 0, count);
    int kept = 0;
    for (int i = 0; i < count; i++) {
      if (i == 0 || hashes[i] != hashes[i - 1]) {
        hashes[kept++] = hashes[i];
      }
    }
    return IndexKeys.wrap(Arrays.copyOf(hashes, kept));
  }
}
