package io.escrowmq.links.connector;

import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.util.List;

/**
 * Adapts the size of the batches that a link copies between sites to the throughput of the
 * connection. A batch must be large enough to amortize the round trip, but not much larger, because
 * a new message in another topic may have to wait for the transfer of two batches. Not thread-safe.
 */
final class BatchSizer {

  private static final long TARGET_DURATION_MS = 7_000;
  private static final int INITIAL_BYTES = 16 << 10;
  private static final int MIN_BYTES = 2 << 10;
  private static final int MAX_GROWTH = 8;

  /**
   * The fraction of the size limit at which a batch counts as full. The fraction is below 1,
   * because the source applies the limit to stored messages, and strips some of their properties
   * before sending.
   */
  private static final double MIN_FULL_FRACTION = 0.6;

  private int maxBytes = INITIAL_BYTES;

  /** Returns the limit for the next batch, before compression. */
  int maxBytes() {
    return maxBytes;
  }

  /**
   * Adapts the limit so that a batch takes about seven seconds. {@code durationMs} is the time that
   * a full batch took, including the pause of the rate limit.
   */
  void onFullBatch(LinkBatch batch, long durationMs) {
    long fitting = scannedBytes(batch) * TARGET_DURATION_MS / Math.max(1, durationMs);
    maxBytes =
        Math.clamp(
            Math.min(fitting, (long) maxBytes * MAX_GROWTH), MIN_BYTES, LinkLimits.MAX_BATCH_BYTES);
  }

  /**
   * Estimates how many bytes the source broker read for a batch, including the messages that the
   * link's filter removed.
   */
  private long scannedBytes(LinkBatch batch) {
    long offsets =
        batch.parts().stream().mapToLong(it -> it.next() - it.from() - it.missed()).sum();
    List<Message> records = batch.parts().stream().flatMap(it -> it.records().stream()).toList();
    long bytes = records.stream().mapToLong(Message::size).sum();
    long messages = records.stream().mapToLong(RecordBatch::messageCount).sum();
    double scanned = messages == 0 ? maxBytes : (double) bytes * offsets / messages;
    return Math.max(bytes, scanned >= maxBytes * MIN_FULL_FRACTION ? maxBytes : (long) scanned);
  }

  void onFailure() {
    maxBytes = Math.clamp(maxBytes / 2, MIN_BYTES, INITIAL_BYTES);
  }
}
