package io.escrowmq.broker.offsets;

import io.escrowmq.spi.storage.QueueBounds;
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
 * @param inFlight whether a consumer has the message, or has failed at it
 * @param failures the number of deliveries that have failed or timed out
 * @param waits whether the message waits for an earlier message of its ordering key, or was given
 *     back without a failure
 */
public record PopDeliveryStatus(boolean inFlight, int failures, boolean waits) {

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
            int failures = lease.failures(offset, time.steadyMs());
            boolean returned = failures == 0 && !lease.isProcessing(time.steadyMs());
            return Optional.of(new PopDeliveryStatus(!returned, failures, returned));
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

  /**
   * Returns the number of a range's offsets that a group has not finished. Reads the store.
   *
   * @param committed the group's offset
   */
  public static long countUnfinished(
      Storage storage,
      TimeSource time,
      String group,
      QueueId queue,
      long committed,
      QueueBounds range) {
    long from = Math.max(range.min(), committed);
    long to = range.max();
    return from >= to
        ? 0
        : read(storage, time, group, queue)
            .filter(it -> it.committed() == committed)
            .map(state ->
                Math.max(0, to - Math.max(from, state.cursor()))
                    + Arrays.stream(state.unfinishedOffsets())
                        .filter(it -> it >= from && it < Math.min(to, state.cursor()))
                        .count())
            .orElse(to - from);
  }

  /** Whether a reader that pulls has a POP state in the queue. Reads the store. */
  public static boolean isPulled(Storage storage, String group, QueueId queue) {
    return new PopRows(group, queue)
        .cursor(storage.tables())
        .filter(PopRows.CursorRow::pulled)
        .isPresent();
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
