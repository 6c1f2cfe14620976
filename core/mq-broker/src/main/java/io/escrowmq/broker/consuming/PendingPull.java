package io.escrowmq.broker.consuming;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.offsets.GroupCursor;
import io.escrowmq.broker.offsets.OffsetRange;
import io.escrowmq.broker.offsets.RangeEvidence;
import io.escrowmq.broker.runtime.WaitingRequest;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import java.util.List;
import java.util.Set;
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

  final GroupCursor cursor;

  /** False if the pull ignores the group's POP consumers. */
  final boolean takesTurns;

  /** The offsets that POP consumers have not finished, or null for all. */
  volatile @Nullable LongPredicate unacknowledged;

  /** Null unless the pull's reader sends progress reports. */
  volatile @Nullable KeyedRead keyed;

  /**
   * The state of a reader's current attempt to read.
   *
   * @param screened whether each message must be examined
   * @param wakeUps the queue's count of wake-ups when the attempt began
   * @param stoppedAt the offset of a message whose key waits for a resize
   */
  record KeyedRead(boolean screened, long wakeUps, long stoppedAt) {}

  /** Null unless a read has stopped at a message that only another member's filter matches. */
  volatile @Nullable FilterStop filterStop;

  /**
   * @param version the version of the groups' filters before the read
   */
  record FilterStop(long offset, long version) {}

  PendingPull(
      PullRequest request,
      Subscription subscription,
      MessageFilter filter,
      long deadlineNanos,
      boolean recordBatches,
      GroupCursor cursor,
      boolean takesTurns) {
    super(deadlineNanos);
    this.request = request;
    this.recordBatches = recordBatches;
    this.subscription = subscription;
    this.filter = filter;
    this.cursor = cursor;
    this.takesTurns = takesTurns;
    this.nextOffset = request.offset();
  }

  /** Whether the pull may get record batches as stored. A filter needs each message. */
  boolean acceptsStoredBatches() {
    KeyedRead read = keyed;
    return recordBatches
        && filter.matchesAll()
        && unacknowledged == null
        && (read == null || !read.screened());
  }

  /**
   * Excludes the messages that POP consumers have finished from a pull that has its turn. May
   * block.
   *
   * @return true if the pull has moved to the group's offset
   */
  boolean skipFinished() {
    GroupCursor.PopProgress progress = cursor.popProgress();
    unacknowledged = null;
    // A reader gets the unfinished messages below the cursor with leases.
    long first = request.reader().reports() ? progress.cursor() : progress.committed();
    if (nextOffset < first) {
      nextOffset = first;
      return true;
    }
    if (request.offset() < progress.cursor() && !request.reader().reports()) {
      LongPredicate stored = cursor.unacknowledged();
      // A reset may have deleted the leases during the read.
      unacknowledged = cursor.popProgress().cursor() >= progress.cursor() ? stored : null;
    }
    return false;
  }

  /** Records that the pull has examined its queue up to the offset. */
  void recordRead(long until, boolean delivered) {
    OffsetRange range = new OffsetRange(nextOffset, until);
    cursor.onRead(request, takesTurns, range, RangeEvidence.Read.of(subscription), delivered);
    if (delivered && request.reader().reports()) {
      cursor.tenure().onServed(until);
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

  void respondRevoked(QueueBounds bounds) {
    respond(
        new PullAnswer(
            PullAnswer.Status.OFFSET_MOVED,
            List.of(),
            request.offset(),
            bounds,
            MessageBatch.owned(List.of(), bounds),
            Set.of(PullAnswer.Flag.REVOKED)));
  }

  void timedOut(QueueBounds bounds) {
    boolean moved = nextOffset != request.offset();
    respondEmpty(
        moved ? PullAnswer.Status.NONE_MATCHED : PullAnswer.Status.NOTHING_NEW, nextOffset, bounds);
  }
}
