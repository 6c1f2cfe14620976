package io.escrowmq.archive;

import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/** The messages of a topic that are not uploaded yet, by queue. */
record UploadBacklog(String topic, List<PendingQueue> queues) {

  /**
   * The offsets of a queue that wait for their upload, with the store time and size of the first
   * waiting message.
   */
  record PendingQueue(QueueId queue, QueueBounds offsets, long firstStoreMs, int firstBytes) {}

  long messages() {
    return queues.stream().mapToLong(it -> it.offsets().size()).sum();
  }

  long oldestStoreMs() {
    return queues.stream().mapToLong(PendingQueue::firstStoreMs).min().orElseThrow();
  }
}
