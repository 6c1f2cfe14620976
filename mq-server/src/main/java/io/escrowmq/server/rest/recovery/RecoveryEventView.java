package io.escrowmq.server.rest.recovery;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RepairKind;
import io.escrowmq.server.overview.RecoveryInspection;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A store that went back in time, or a refused copy, as all brokers and clients have reported it.
 *
 * @param subject the affected database, outbox or group; empty for the broker's store
 * @param from the time of the last surviving write, if known
 * @param to the latest time at which a write may have been lost
 * @param repaired the counts MESSAGES_RESENT, MESSAGES_REREAD and CONSUMERS_RETURNED, unless 0
 * @param unrepaired the first 200 periods whose losses can be neither repaired nor listed
 * @param unrepairedPeriods the number of all such periods
 * @param unresolvedMessages the number of messages that a person must reconcile
 * @param loss NONE if that is proved, MESSAGES if the lists are the whole loss, or else UNKNOWN for
 *     the period
 * @param held the numbers of quarantined messages by reason, unless 0
 * @param heldMessages the number of all quarantined messages
 * @param decided the numbers of messages that operators have released or discarded here, unless 0
 * @param uncheckedMessages the messages that were replayed or decided on without knowledge of their
 *     debits
 * @param replaying whether a group is still reading messages again
 * @param advice the operator's next step
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
record RecoveryEventView(
    String id,
    RecoveryKind kind,
    String subject,
    RecoveryEvent.State state,
    Instant noticedAt,
    @Nullable Instant from,
    Instant to,
    Map<RepairKind, Long> repaired,
    List<UnrepairedPeriodView> unrepaired,
    long unrepairedPeriods,
    long unresolvedMessages,
    RecoveryEvent.Loss loss,
    Map<QuarantinedMessage.Reason, Long> held,
    long heldMessages,
    Map<QuarantineDecision.Action, Long> decided,
    long uncheckedMessages,
    boolean replaying,
    String advice,
    @Nullable RecoveryClosureView closed) {

  /** A period in which a party may have lost messages, with the cause and the remedy. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record UnrepairedPeriodView(String subject, @Nullable Instant from, Instant to, String reason) {}

  /** The operator's confirmation that the event is reconciled. */
  record RecoveryClosureView(Instant at, String user, String reason) {}

  static RecoveryEventView of(RecoveryEvent event) {
    return new RecoveryEventView(
        event.id(),
        event.kind(),
        event.subjectName(),
        event.state(),
        Instant.ofEpochMilli(event.noticedAtMs()),
        timeIfKnown(event.fromMs()),
        Instant.ofEpochMilli(event.toMs()),
        event.repaired(),
        event.unrepaired().stream()
            .map(it ->
                new UnrepairedPeriodView(
                    it.subject(),
                    timeIfKnown(it.fromMs()),
                    Instant.ofEpochMilli(it.toMs()),
                    it.reason()))
            .toList(),
        event.unrepairedPeriods(),
        event.unresolvedMessages(),
        event.loss(),
        event.held(),
        event.heldMessages(),
        event.replays().decided(),
        event.uncheckedMessages(),
        event.replaying(),
        RecoveryInspection.adviceFor(event),
        event
            .closure()
            .map(it ->
                new RecoveryClosureView(Instant.ofEpochMilli(it.atMs()), it.user(), it.reason()))
            .orElse(null));
  }

  static @Nullable Instant timeIfKnown(long ms) {
    return ms > 0 ? Instant.ofEpochMilli(ms) : null;
  }
}
