package io.escrowmq.job.worker.delivery;

import io.escrowmq.light.Received;
import java.util.List;

/** Writes messages to one destination. Thread-safe. */
interface DeliverySink extends AutoCloseable {
  /** The maximum number of messages for one call of {@link #deliver}. */
  int maxBatchSize();

  /** The maximum number of concurrent calls. */
  int concurrency();

  /**
   * Delivers all messages or none. A message may have been delivered before.
   *
   * @throws DeliveryException if the destination rejects a message or is unavailable
   */
  void deliver(List<Received> messages) throws InterruptedException;

  /**
   * The causes for which a stored job's delivery would be refused if the job were applied again.
   */
  default List<String> defects() {
    return List.of();
  }

  @Override
  void close();
}
