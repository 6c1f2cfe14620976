package io.escrowmq.broker.consuming;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.pop.QueueModeLock;
import io.escrowmq.broker.runtime.WaitingRequest;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A pull request in progress. The mutable fields are owned by the thread that has claimed the pull.
 */
final class PendingPull extends WaitingRequest<PullAnswer> {
  final PullRequest request;

  /** Whether the client unpacks record batches. */
  final boolean recordBatches;

  /**
   * The filter of the subscription. The field is mutable, because the client may change its
   * subscription while the pull waits.
   */
  volatile MessageFilter filter;

  /** The source of {@link #filter}. */
  volatile Subscription subscription;

  /** The offset at which the next read starts. */
  volatile long nextOffset;

  /** Null if the pull ignores the group's POP consumers. */
  final @Nullable QueueModeLock modeLock;

  /** The offsets that POP consumers have not finished, or null for all. */
  volatile @Nullable LongPredicate unacknowledged;

  PendingPull(
      PullRequest request,
      Subscription subscription,
      MessageFilter filter,
      long deadlineNanos,
      boolean recordBatches,
      @Nullable QueueModeLock modeLock) {
    super(deadlineNanos);
    this.request = request;
    this.recordBatches = recordBatches;
    this.subscription = subscription;
    this.filter = filter;
    this.modeLock = modeLock;
    this.nextOffset = request.offset();
  }

  /** Whether the pull may get record batches as stored. A filter needs each message. */
  boolean acceptsStoredBatches() {
    return recordBatches && filter.matchesAll() && unacknowledged == null;
  }

  /** Records that the client may be processing the messages below the offset. */
  void recordInFlight(long untilOffset) {
    if (modeLock != null) {
      modeLock.onPulled(untilOffset);
    }
  }

  void subscribe(Subscription newest, MessageFilter compiled) {
    subscription = newest;
    filter = compiled;
  }

  void respond(PullAnswer found) {
    if (!end(found)) {
      found.close();
    }
  }

  void respondEmpty(PullAnswer.Status status, long next, QueueBounds bounds) {
    respond(new PullAnswer(status, List.of(), next, bounds, MessageBatch.owned(List.of(), bounds)));
  }

  void timedOut(QueueBounds bounds) {
    boolean moved = nextOffset != request.offset();
    respondEmpty(
        moved ? PullAnswer.Status.NONE_MATCHED : PullAnswer.Status.NOTHING_NEW, nextOffset, bounds);
  }
}
