package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.outbox.BatchStamp;
import io.escrowmq.broker.outbox.SenderLosses;
import io.escrowmq.broker.outbox.SenderStates;
import io.escrowmq.broker.recovery.HeldDelivery;
import io.escrowmq.broker.recovery.HeldDelivery.Reason;
import io.escrowmq.broker.recovery.HoldDecision;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.ReplayLog;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Decides whether one group may receive messages: only if the delivery cannot create money, or if
 * an operator has released the message. For one list of messages; blocks.
 */
final class HoldRules {

  /** The decision on one message, regardless of the order of its key. */
  sealed interface Verdict {}

  /** The verdicts that need no report. */
  enum Outcome implements Verdict {
    DELIVER,
    /** Deliver, although the message came through no outbox. */
    DELIVER_UNCHECKED,
    /** The verdict is about to be known. A message that has a record keeps its state. */
    UNDECIDED,
    DISCARD,
    SENT_AGAIN
  }

  /** The message waits for its sender or for an operator. */
  record Hold(Reason reason, RecoveryId report) implements Verdict {}

  private final SenderStates senders;
  private final SenderChecks checks;
  private final SenderLosses losses;
  private final ReplayLog.SenderListings listings;
  private final Function<HeldDelivery, Optional<HoldDecision.Action>> decisions;

  /**
   * Reads the facts about the messages.
   *
   * @param mayBeDecided whether the group has ever held a message
   */
  HoldRules(
      SenderStates senders,
      SenderChecks checks,
      RecoveryLog recovery,
      List<HeldDelivery> messages,
      boolean mayBeDecided) {
    this.senders = senders;
    this.checks = checks;
    this.losses = senders.losses();
    this.listings =
        recovery
            .replays()
            .listingsOf(
                messages.stream()
                    .filter(it -> senders.known(it.stamp()).map(losses::isLost).orElse(true))
                    .toList());
    this.decisions = recovery.decisions().find(mayBeDecided ? messages : List.of());
  }

  /** Decides on a message, whose reason is that of its record, if it has one. */
  Verdict verdictOn(HeldDelivery message) {
    Optional<HoldDecision.Action> decision = decisions.apply(message);
    if (decision.isPresent()) {
      return decision.get() == HoldDecision.Action.RELEASE ? Outcome.DELIVER : Outcome.DISCARD;
    }
    RecoveryId listedIn = listings.listed().get(message.messageId());
    Optional<BatchStamp> stamp = senders.known(message.stamp());
    if (stamp.isEmpty()) {
      return listedIn == null
          ? Outcome.DELIVER_UNCHECKED
          : new Hold(Reason.NO_TRANSACTION, listedIn);
    }
    if (!losses.isLost(stamp.get())) {
      return unlessLost(message, stamp.get());
    }
    if (listedIn != null) {
      return new Hold(Reason.NO_TRANSACTION, listedIn);
    }
    // Without keep-sent, a sender's event has only a period.
    return listings.sentAgain().contains(message.messageId())
        ? Outcome.SENT_AGAIN
        : senders
            .reportOfLoss(stamp.get().source())
            .<Verdict>map(report -> new Hold(Reason.NO_TRANSACTION, report))
            .orElse(Outcome.UNDECIDED);
  }

  private Verdict unlessLost(HeldDelivery message, BatchStamp stamp) {
    // The expiry of a loss does not bring its transactions back.
    boolean lossExpired =
        message.reason() == Reason.NO_TRANSACTION && !losses.listed().containsKey(stamp.source());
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
