package io.escrowmq.server.overview;

import static io.escrowmq.server.overview.BrokerInspection.countOf;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.recovery.RepairKind;
import io.escrowmq.server.overview.Finding.Code;
import io.escrowmq.spi.protocol.BrokerServices;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;

/**
 * Reports one finding for each recovery event. The finding's page identifies the event in the whole
 * cluster.
 */
public final class RecoveryInspection {

  public static final String PAGE_PREFIX = "recovery/";

  /** How long an event that needs no person is reported. */
  private static final Duration REPORTED_FOR = Duration.ofDays(1);

  private static final String STORE_REWIND =
      " went back in time, and may have lost acknowledged writes";

  private RecoveryInspection() {}

  /**
   * Whether a finding reports the rewind of a store. Each broker then counts its own losses, while
   * the count of any other event is that of the whole cluster.
   */
  static boolean isStoreRewind(String text) {
    return text.contains(STORE_REWIND);
  }

  /** Returns the events for which the broker has a finding, newest first. Blocks. */
  public static List<RecoveryEvent> openEvents(BrokerServices broker, long nowMs) {
    return BrokerAdmin.of(broker).recovery().reportedHere().stream()
        .filter(
            it -> it.closure().isEmpty() && !it.isSettledBefore(nowMs - REPORTED_FOR.toMillis()))
        .toList();
  }

  static void run(BrokerServices broker, long nowMs, BrokerInspection inspection) {
    List<RecoveryEvent> events = openEvents(broker, nowMs);
    for (RecoveryKind kind : RecoveryKind.values()) {
      BrokerInspection.worst(
              events.stream().filter(it -> it.kind() == kind),
              it -> it.unresolvedMessages() + it.unrepairedPeriods() + it.heldMessages())
          .forEach(it ->
              inspection.add(
                  FindingDraft.of(
                          Code.RECOVERY_EVENT,
                          new DetailsLink(PAGE_PREFIX + it.id(), "recovery show " + it.id()))
                      .subject(it.subjectName().isEmpty() ? null : it.subjectName())
                      .count(
                          kind == RecoveryKind.BROKER_REWOUND
                              ? it.lostHere()
                              : Math.max(it.unresolvedMessages(), it.heldMessages()))
                      .since(it.noticedAtMs())
                      .urgentOnlyIf(isUrgent(it))
                      .text(causeOf(it) + ". " + nextStepOf(it))));
    }
  }

  /**
   * Whether a person must act: on listed work, or on a proved loss of the broker's store that
   * relays have not made up for.
   */
  public static boolean isUrgent(RecoveryEvent event) {
    long resent = event.repaired().getOrDefault(RepairKind.MESSAGES_RESENT, 0L);
    boolean consumersSawLoss = event.repaired().containsKey(RepairKind.CONSUMERS_RETURNED);
    return event.state() == RecoveryEvent.State.NEEDS_ATTENTION
        || (event.kind() == RecoveryKind.BROKER_REWOUND
            && (event.lostHere() > event.resentHere() || (resent == 0 && consumersSawLoss)));
  }

  /** Returns the work that no automatic repair does. */
  public static String adviceFor(RecoveryEvent event) {
    if (event.held().containsKey(QuarantinedMessage.Reason.SENDER_UNKNOWN)) {
      return "Start the senders: an intact one releases its quarantined messages. For a sender that will not return, compare them with its records, and release or discard them";
    }
    if (event.kind() == RecoveryKind.SENDER_REWOUND
        && event.subject().equals(RecoveryReport.HOME_INTAKE)) {
      return "If the restore included the application's tables, the listed messages have no debit: discard the quarantined ones, and reconcile the delivered ones. If it included only the broker's schemas, the debits exist: release the quarantined messages, and reverse nothing";
    }
    if (event.heldMessages() > 0) {
      return "The quarantined messages have no debit. Discard them, or book their transactions again without sending and release them";
    }
    return switch (event.kind()) {
      case BROKER_REWOUND ->
          "Only relays that keep sent batches send again. Have all other producers resend the period, and repeat its manual decisions. Repeat its configuration changes only if no other database of the cluster has kept them";
      case RECEIVER_REWOUND ->
          "The listeners process the period again; a receiver with the SQL routines needs a reset of its group. Check the effects outside the database";
      case SENDER_REWOUND ->
          "Wait until the sender's listeners have no lag, because the list shrinks until then. Then, for each listed message that a receiver has booked, book the transaction again without sending, or reverse the effect";
      case COPY_REFUSED ->
          "Stop the application that uses the copy, or connect it to its own cluster";
    };
  }

  private static String causeOf(RecoveryEvent event) {
    return switch (event.kind()) {
      case BROKER_REWOUND ->
          (event.subject().isEmpty() ? "The store" : "The database " + event.subject())
              + STORE_REWIND;
      case RECEIVER_REWOUND ->
          "The database of the receiver " + event.subjectName() + " went back in time";
      case SENDER_REWOUND ->
          "The database of the sender " + event.subjectName() + " went back in time";
      case COPY_REFUSED -> "A copy of the database of " + event.subjectName() + " was refused";
    };
  }

  private static String nextStepOf(RecoveryEvent event) {
    if (event.heldMessages() > 0) {
      return "Groups have quarantined "
          + countOf(event.heldMessages(), "message")
          + ". "
          + adviceFor(event);
    }
    String unchecked =
        event.uncheckedMessages() == 0
            ? ""
            : "The debits of " + countOf(event.uncheckedMessages(), "message") + " are unchecked. ";
    StringJoiner work =
        new StringJoiner(" and ", "Reconcile ", ", then close the event")
            .setEmptyValue(
                event.kind() == RecoveryKind.SENDER_REWOUND
                    ? "No message is known to lack its transaction"
                    : adviceFor(event));
    if (event.unresolvedMessages() > 0) {
      work.add(countOf(event.unresolvedMessages(), "message"));
    }
    if (event.unrepairedPeriods() > 0) {
      work.add(countOf(event.unrepairedPeriods(), "unrepaired period"));
    }
    return unchecked + work;
  }
}
