package io.escrowmq.broker.retention;

import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.broker.runtime.QueueOrigins;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;

/**
 * Decides whether a queue without readers waits for its first group: it does if a transaction's
 * message would be among the first that it ever loses. A sender can then go live long before its
 * receiver, and telemetry that nobody reads is searched only once. Stateless; blocks.
 */
final class FirstGroupRule {

  private FirstGroupRule() {}

  /** Whether the queue must stay whole, although its messages below {@code end} have expired. */
  static boolean keeps(Storage storage, QueueId queue, long end) {
    long min = storage.log().bounds(queue).min();
    return (min == 0 || min == QueueOrigins.of(storage.tables(), queue))
        && QueueMessages.between(storage.log(), queue, min, end)
            .anyMatch(FirstGroupRule::isTransactional);
  }

  private static boolean isTransactional(Message message) {
    return (message.systemFlag() & MessageFormat.FLAG_TRANSACTION_MASK) != 0
        || !BatchStamp.textOf(message).isEmpty();
  }
}
