package io.escrowmq.broker.offsets;

import io.escrowmq.broker.offsets.WaitingKey.Cause;
import java.util.List;
import java.util.stream.LongStream;

/**
 * The keys of one queue that wait for a failed, dead or running message.
 *
 * @param blocked the number of keys that are {@linkplain WaitingKey#isBlocked blocked}
 * @param messages the number of messages that wait for an earlier message of their key
 * @param failures the most failed attempts of any key's first message
 * @param firstOffset the oldest of the keys' first messages
 * @param firstAvailable the first message that waits for neither a delay nor a dead letter
 * @param stopsQueue whether the first key is that of all messages without an ordering key
 */
public record WaitingKeySummary(
    int keys,
    int blocked,
    long messages,
    int failures,
    long firstOffset,
    long firstAvailable,
    boolean stopsQueue) {

  /** The summary of a queue without waiting keys. */
  public static final WaitingKeySummary NONE = new WaitingKeySummary(0, 0, 0, 0, 0, 0, false);

  /**
   * @param order needs only the first waiting message of each key
   * @param messages the number of waiting messages
   */
  static WaitingKeySummary of(DeliveryOrder order, long messages, long wallClockMs) {
    List<WaitingKey> keys = order.waitingKeys(wallClockMs);
    if (keys.isEmpty()) {
      return NONE;
    }
    PopQueueState state = order.state();
    long firstAvailable =
        LongStream.concat(
                state.keys().ready().stream().limit(1).mapToLong(it -> it.waiting.get(0)),
                state.leases().stream()
                    .filter(it -> it.state().isRunning() || it.isExpired(order.nowMs()))
                    .mapToLong(it -> it.attempts().firstKey()))
            .reduce(state.cursor(), Math::min);
    WaitingKey first = keys.getFirst();
    return new WaitingKeySummary(
        keys.size(),
        (int) keys.stream().filter(it -> it.isBlocked(wallClockMs)).count(),
        messages,
        keys.stream().mapToInt(WaitingKey::failures).max().orElse(0),
        first.offset(),
        firstAvailable,
        first.key() == KeyHashes.OF_QUEUE
            && (first.failures() > 0 || first.isBlocked(wallClockMs))
            && first.cause() != Cause.DEAD);
  }
}
