package io.escrowmq.broker.offsets;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongPredicate;

/**
 * The stored delivery status of one message for a group with a POP state.
 *
 * @param inFlight whether the message has a lease
 * @param failures the number of deliveries that have failed or timed out
 * @param waitsForKey whether the message waits for an earlier message of its ordering key
 */
public record PopDeliveryStatus(boolean inFlight, int failures, boolean waitsForKey) {

  /**
   * Returns the status, or empty if the group has no POP state in the queue, or has not reached the
   * offset. Reads the store.
   */
  public static Optional<PopDeliveryStatus> of(
      Storage storage, TimeSource time, String group, QueueId queue, long offset) {
    return read(storage, time, group, queue)
        .flatMap(state -> {
          MessageLease lease = state.leaseOf(offset);
          if (lease != null) {
            return Optional.of(
                new PopDeliveryStatus(true, lease.failures(offset, time.steadyMs()), false));
          }
          boolean waits = state.keys().keyOfWaiting(offset) != KeyHashes.NONE;
          return Optional.of(new PopDeliveryStatus(false, 0, waits))
              .filter(_ -> waits || offset < state.cursor());
        });
  }

  static Optional<PopQueueState> read(
      Storage storage, TimeSource time, String group, QueueId queue) {
    PopRows rows = new PopRows(group, queue);
    return rows.cursor(storage.tables()).map(it -> rows.read(storage.tables(), time, it));
  }

  /** Whether a consumer may be processing a message of the queue. Reads the store. */
  public static boolean isProcessing(
      Storage storage, TimeSource time, String group, QueueId queue) {
    List<MessageLease> leases = new PopRows(group, queue).leases(storage.tables(), time);
    return leases.stream().anyMatch(it -> it.isProcessing(time.steadyMs()));
  }

  /**
   * Returns a snapshot of the offsets that are in flight, waiting or undelivered. Reads the store.
   */
  public static LongPredicate unacknowledged(
      Storage storage, TimeSource time, String group, QueueId queue) {
    Optional<PopQueueState> state = read(storage, time, group, queue);
    long cursor = state.map(PopQueueState::cursor).orElse(0L);
    long[] recorded = state.map(PopQueueState::unfinishedOffsets).orElse(new long[0]);
    return offset -> offset >= cursor || Arrays.binarySearch(recorded, offset) >= 0;
  }

  /** Returns the group's cursor, or empty unless POP consumers have moved it. Reads the store. */
  public static OptionalLong cursor(Storage storage, String group, QueueId queue) {
    return new PopRows(group, queue)
        .cursor(storage.tables()).stream()
            .filter(it -> !it.pulled())
            .mapToLong(PopRows.CursorRow::cursor)
            .findFirst();
  }
}
