package io.escrowmq.links.protocol;

import io.escrowmq.links.protocol.LinkPosition.State;
import io.escrowmq.links.protocol.SourceDescription.Comparison;
import io.escrowmq.links.protocol.SourceDescription.SourceQueue;
import java.util.List;
import java.util.Optional;

/**
 * Decides where a link resumes copying a queue. The source and the receiver both keep the list of
 * the source's starts (incarnations). The first start after the last one that both know is the
 * point at which the source may have lost messages. Copying resumes at the queue's end offset at
 * that start, or at the receiver's position if that is lower. If that offset was not recorded, the
 * message fingerprint must confirm the position.
 */
public final class ResumeRules {

  private final SourceHistory history;
  private final List<Incarnation> source;
  private final Optional<Incarnation> common;

  /** Compares the receiver's history with the incarnations that the source has. */
  public ResumeRules(SourceHistory history, List<Incarnation> source) {
    this.history = history;
    this.source = source;
    this.common = lastCommon(history.incarnations(), source);
  }

  /**
   * Returns the source's incarnation after the last common one. Empty if there is no such
   * incarnation, or if either side has already dropped it from its bounded history.
   */
  public static Optional<Incarnation> firstUnknown(
      List<Incarnation> known, List<Incarnation> source) {
    return lastCommon(known, source)
        .filter(it -> it.equals(known.getLast()) || successor(known, it).isPresent())
        .flatMap(it -> successor(source, it));
  }

  private static Optional<Incarnation> lastCommon(
      List<Incarnation> known, List<Incarnation> source) {
    return source.reversed().stream().filter(known::contains).findFirst();
  }

  private static Optional<Incarnation> successor(List<Incarnation> all, Incarnation previous) {
    return all.stream().filter(it -> it.number() == previous.number() + 1).findFirst();
  }

  /**
   * Whether the receiver has accepted another store in place of this source. The receiver's
   * positions then describe that other store, so they cannot show which of this source's messages
   * were copied.
   */
  public boolean isConflict() {
    if (source.stream().anyMatch(it -> history.abandoned().contains(it.id()))) {
      return true;
    }
    if (common.isEmpty() || common.get().equals(history.incarnations().getLast())) {
      return false;
    }
    Optional<Incarnation> accepted = successor(history.incarnations(), common.get());
    Optional<Incarnation> offered = successor(source, common.get());
    // A higher sum of end offsets indicates a source that was restored from a later backup of the
    // common incarnation. Such a source has messages that the accepted store never had.
    return common.get().equals(source.getLast())
        || (accepted.isPresent()
            && offered.isPresent()
            && offered.get().endOffsetSum() > accepted.get().endOffsetSum());
  }

  /**
   * Returns the new position for a queue that is missing from the source's {@code
   * SourceDescription}.
   */
  public LinkPosition resumeUndescribed(LinkPosition position) {
    if (common.isEmpty()) {
      return position.movedTo(0, MessageFingerprint.NONE);
    }
    return hasRestarted() && position.isVerified() && position.next() > 0
        ? position.withState(State.UNVERIFIED, "")
        : position;
  }

  /**
   * Returns the position at which copying of a queue in the source's description resumes. The state
   * is DIVERGED if the position cannot be confirmed.
   */
  public LinkPosition resume(LinkPosition position, SourceQueue queue) {
    if (common.isEmpty()) {
      return position.movedTo(0, MessageFingerprint.NONE);
    }
    return switch (position.state()) {
      case DIVERGED -> position;
      case RESUMING -> position.movedTo(queue.startOffset(), MessageFingerprint.NONE);
      case UNVERIFIED -> resumeUnverified(position.withState(State.ACTIVE, ""), queue);
      case ACTIVE, REFUSED ->
          queue.forkOffset() >= 0 && queue.forkOffset() < position.next()
              ? position.movedTo(queue.forkOffset(), MessageFingerprint.NONE)
              : verify(position, queue, hasRestarted() && queue.forkOffset() < 0);
    };
  }

  /** A position that the source's store has recorded as acknowledged skips no message. */
  private static LinkPosition resumeUnverified(LinkPosition position, SourceQueue queue) {
    return queue.forkOffset() == 0
        ? position.movedTo(0, MessageFingerprint.NONE)
        : verify(position, queue, queue.startOffset() < position.next());
  }

  private boolean hasRestarted() {
    return !common.equals(Optional.of(source.getLast()));
  }

  private static LinkPosition verify(
      LinkPosition position, SourceQueue queue, boolean needsFingerprint) {
    if (queue.comparison() == Comparison.DIFFERS || position.next() > queue.bounds().max()) {
      return position.withState(
          State.DIVERGED,
          "the source no longer has the message that was copied last, for example because a snapshot of its machine was resumed");
    }
    if (needsFingerprint && position.next() > 0 && queue.comparison() == Comparison.UNAVAILABLE) {
      return position.withState(
          State.DIVERGED,
          "the position cannot be verified: the source has restarted, and has neither a record of that start nor the message that was copied last");
    }
    return position;
  }
}
