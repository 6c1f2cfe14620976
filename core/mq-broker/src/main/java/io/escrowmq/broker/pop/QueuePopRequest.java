package io.escrowmq.broker.pop;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.offsets.LeaseId;
import io.escrowmq.broker.offsets.PopQueueState;
import io.escrowmq.broker.offsets.RangeEvidence;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.protocol.readers.ReaderOptions;

/**
 * The part of a POP request that is directed at one queue.
 *
 * @param max the maximum number of messages, at least 1
 * @param usedBytes the size of the messages that the response already has from other queues
 * @param lease the id of the new lease
 * @param visibleAtMs the time at which the messages may be redelivered
 * @param evidence the filter's expression, for the group's history
 */
record QueuePopRequest(
    int max,
    long usedBytes,
    LeaseId lease,
    long visibleAtMs,
    MessageFilter filter,
    RangeEvidence.Read evidence,
    boolean ordered,
    String attemptId,
    ReaderOptions reader) {

  /** Whether a message waits for the earlier messages of its key, instead of its queue. */
  boolean byKey() {
    return !ordered && reader.order() != KeyOrder.NONE;
  }

  /**
   * Returns the request that applies to a state. An ordered listener reads the queue in order while
   * a lease names no key, as those of release 1.2.0 and of ordered requests do.
   */
  QueuePopRequest in(PopQueueState state) {
    return reader.order() == KeyOrder.KEY_OR_QUEUE && state.hasLeaseWithoutKey()
        ? new QueuePopRequest(
            max, usedBytes, lease, visibleAtMs, filter, evidence, true, "", reader)
        : this;
  }
}
