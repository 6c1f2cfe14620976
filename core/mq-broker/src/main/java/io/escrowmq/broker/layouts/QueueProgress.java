package io.escrowmq.broker.layouts;

import java.util.Map;

/**
 * The stored progress of a group in one queue.
 *
 * @param committed every earlier message is finished
 * @param position every earlier message is finished, or is recorded with its key
 * @param firstByKey by the hash of its key, the first recorded message
 */
public record QueueProgress(long committed, long position, Map<Long, Long> firstByKey) {

  static final QueueProgress NONE = new QueueProgress(0, 0, Map.of());
}
