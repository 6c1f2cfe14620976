package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.outbox.SenderLosses;
import io.escrowmq.broker.outbox.SenderStates;
import io.escrowmq.broker.recovery.QuarantineDecisionTable;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.QuarantinedMessage.Reason;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.ReplayLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Decides whether one group may receive messages: only if the delivery cannot create money, or if
 * an operator has released the message. Not thread-safe; blocks.
 */
final class QuarantineRules {

  /** The decision on one message, regardless of the order of its key. */
  sealed interface Verdict {}

  /** The verdicts without further data. */
  enum Outcome implements Verdict {
    DELIVER,
    /** Deliver, although the message came through no outbox, or because an operator says so. */
    DELIVER_UNCHECKED,
    /** The verdict is about to be known. A message that has a record keeps its state. */
    UNDECIDED,
    DISCARD
  }

  /** The message waits for its sender or for an operator. */
  record Hold(Reason reason, RecoveryId report) implements Verdict {}

  /** A later message replaces this one, unless the sender's reported restore is undone. */
  record SentAgain(RecoveryId report) implements Verdict {}

  private final SenderStates senders;
  private final SenderChecks checks;
  private final RecoveryLog recovery;
  private final RepeatedLetterFilter letters;

  QuarantineRules(
      SenderStates senders,
      SenderChecks checks,
      RecoveryLog recovery,
      RepeatedLetterFilter letters) {
    this.senders = senders;
    this.checks = checks;
    this.recovery = recovery;
    this.letters = letters;
  }

  /**
   * Returns a verdict for each message.
   *
   * @param recorded whether the messages have records, on which operators may have decided. For the
   *     others, shard 0 is read only if they would be withheld
   */
  List<Verdict> verdictsOn(List<QuarantinedMessage> messages, boolean recorded) {
    SenderLosses losses = senders.losses();
    ReplayLog.SenderListings listings =
        recovery
            .replays()
            .listingsOf(
                messages.stream()
                    .filter(it -> senders.known(it.stamp()).map(losses::mayBeListed).orElse(true))
                    .toList());
    List<Verdict> verdicts = new ArrayList<>();
    List<QuarantinedMessage> decidable = new ArrayList<>();
    for (QuarantinedMessage message : messages) {
      Verdict verdict = bySender(message, losses, listings);
      verdicts.add(verdict);
      if (recorded || (verdict != Outcome.DELIVER && verdict != Outcome.DELIVER_UNCHECKED)) {
        decidable.add(message);
      }
    }
    var decisions = recovery.decisions().find(decidable);
    return IntStream.range(0, messages.size())
        .mapToObj(
            i -> decisions.apply(messages.get(i)).map(QuarantineRules::of).orElse(verdicts.get(i)))
        .toList();
  }

  private static Verdict of(QuarantineDecisionTable.StoredDecision decision) {
    return switch (decision.action()) {
      case RELEASE -> Outcome.DELIVER_UNCHECKED;
      case DISCARD -> Outcome.DISCARD;
    };
  }

  /** Whether the sender's database has a transaction again that it had lost. */
  boolean hasReturned(QuarantinedMessage lost) {
    SenderLosses losses = senders.losses();
    return senders
        .known(lost.stamp())
        .filter(it -> losses.hasRestoreOf(it) && !losses.mayBeListed(it))
        .isPresent();
  }

  private Verdict bySender(
      QuarantinedMessage message, SenderLosses losses, ReplayLog.SenderListings listings) {
    RecoveryId listedIn = listings.listed().get(message.messageId());
    Optional<BatchStamp> stamp = senders.known(message.stamp());
    if (listedIn != null && stamp.map(losses::mayBeListed).orElse(true)) {
      return new Hold(Reason.NO_TRANSACTION, listedIn);
    }
    if (stamp.isEmpty()) {
      return Outcome.DELIVER_UNCHECKED;
    }
    if (stamp.get().isOfHomeIntake()) {
      // A lost batch has unlisted messages: rows that were moved again, or whose records expired.
      Verdict verdict = unlessLost(message, stamp.get(), losses);
      return verdict == Outcome.DELIVER ? Outcome.DELIVER_UNCHECKED : verdict;
    }
    if (!losses.isLost(stamp.get())) {
      return unlessLost(message, stamp.get(), losses);
    }
    RecoveryId sentAgainIn = listings.sentAgain().get(message.messageId());
    if (sentAgainIn != null && hasNoReplacement(sentAgainIn, message)) {
      return unlessLost(message, stamp.get(), losses);
    }
    // Without keep-sent, a sender's event has only a period.
    return sentAgainIn != null
        ? new SentAgain(sentAgainIn)
        : senders
            .reportOfLoss(stamp.get().source())
            .<Verdict>map(report -> new Hold(Reason.NO_TRANSACTION, report))
            .orElse(Outcome.UNDECIDED);
  }

  /**
   * The store drops the copy of a message that is still delayed, and the group does not receive the
   * copy of a dead letter.
   */
  private boolean hasNoReplacement(RecoveryId restore, QuarantinedMessage message) {
    return recovery.report(restore).filter(it -> it.toMs() < message.storedAtMs()).isPresent()
        || letters.isListed(message);
  }

  private Verdict unlessLost(QuarantinedMessage message, BatchStamp stamp, SenderLosses losses) {
    // The expiry of a loss does not bring its transactions back.
    boolean lossExpired = message.reason() == Reason.NO_TRANSACTION && !losses.hasRestoreOf(stamp);
    if (lossExpired || losses.isSuspected(stamp)) {
      return Outcome.UNDECIDED;
    }
    return checks
        .of(stamp)
        .<Verdict>map(it ->
            checks.isRecent(it) ? Outcome.UNDECIDED : new Hold(Reason.SENDER_UNKNOWN, it.report()))
        .orElse(Outcome.DELIVER);
  }
}
