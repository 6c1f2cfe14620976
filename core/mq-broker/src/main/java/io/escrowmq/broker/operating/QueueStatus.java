package io.escrowmq.broker.operating;

import io.escrowmq.broker.offsets.WaitingKeySummary;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;

/**
 * The progress of a consumer group in one queue.
 *
 * @param offset the committed offset, or the queue's oldest offset if the group has none
 * @param lag the number of stored messages that are not consumed. Messages that POP consumers have
 *     acknowledged out of order do not count, nor do offsets that compaction has removed
 * @param inFlight the part of the lag that consumers have received and are working on
 * @param retrying the part of the lag that has failed at least once
 * @param owner the id, or else the address, of the client that pulls the queue or that popped its
 *     last unacknowledged message
 */
public record QueueStatus(
    QueueId queue,
    QueueBounds bounds,
    long offset,
    long lag,
    long inFlight,
    long retrying,
    Optional<String> owner,
    Optional<Blocker> blocker,
    WaitingKeySummary keys) {

  /**
   * The message at which ordered consumption has stopped.
   *
   * @param failures the number of failed attempts; 0 for a client that retries locally
   */
  public record Blocker(long offset, int failures) {}
}
