package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.recovery.UnresolvedMessage;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Listening;
import io.escrowmq.simulation.cluster.RestoreStep.Kind;
import io.escrowmq.simulation.cluster.TransferService.Role;
import io.escrowmq.simulation.driver.History;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.Violation;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the bookings of the services with each other, and with the recovery events. */
final class TransferLedger {
  static final String ACCOUNT_OF_COPIES = "copy";

  private final RestoreConfiguration configuration;
  private final History history;
  private final CreditMonitor monitor;
  private final Set<Kind> applied = EnumSet.noneOf(Kind.class);
  private final Set<RecoveryKind> losses = EnumSet.noneOf(RecoveryKind.class);
  private final List<Long> debitedAtMs = new ArrayList<>();
  private final Map<String, Credit> byMessageId = new HashMap<>();
  private final Map<Credit, Long> lastStoredAtMs = new HashMap<>();

  private final List<Reports> exported = new ArrayList<>();
  private final Set<Credit> lostByBroker = new HashSet<>();
  private final Map<Credit, Integer> lastShard = new HashMap<>();

  /** Lost with one database, and sent again to the shard to which a resize has moved the key. */
  private final Set<Transfer> resentElsewhere = new HashSet<>();

  private final Map<String, Integer> mostQueues = new HashMap<>();
  private boolean queuesRemoved;
  private boolean copyHasSent;

  /** Everything that an operator is told. */
  record Reports(
      List<RecoveryEvent> events, List<UnresolvedMessage> messages, List<QuarantinedMessage> held) {
    Stream<UnrepairedPeriod> periods() {
      return events.stream().flatMap(it -> it.unrepaired().stream());
    }
  }

  TransferLedger(RestoreConfiguration configuration, History history, CreditMonitor monitor) {
    this.monitor = monitor;
    this.configuration = configuration;
    this.history = history;
  }

  static String describe(int shard, Message message) {
    return "%s at shard %d, %s-%d @%d"
        .formatted(
            Transfer.of(message),
            shard,
            message.queueId(),
            message.queueOffset(),
            message.storeTimeMs() - ManualTimeSource.START_MS);
  }

  Transfer create(String account, long nowMs) {
    debitedAtMs.add(nowMs);
    return new Transfer(debitedAtMs.size() - 1, account);
  }

  Credit creditOf(String messageId) {
    return byMessageId.get(messageId);
  }

  void onStep(Kind kind) {
    applied.add(kind);
    if (kind == Kind.RESTORE_DATABASE) {
      applied.add(Kind.RESTORE_BROKER);
    }
  }

  /** Records a loss that needs an event even if it is repaired. */
  void onLoss(RecoveryKind kind) {
    losses.add(kind);
  }

  /** Keeps the events of a store that is about to be restored, as the manual advises. */
  void onExported(Reports reports) {
    exported.add(reports);
  }

  void onBrokerRestored(List<Message> remaining) {
    Set<Credit> lost = new HashSet<>(lastStoredAtMs.keySet());
    remaining.forEach(message -> message.uniqueKey().map(byMessageId::get).ifPresent(lost::remove));
    lostByBroker.addAll(lost);
    history.record(
        "restored", "the brokers without " + lost.stream().map(Credit::toString).sorted().toList());
  }

  void onQueuesSet(String topic, int queues) {
    queuesRemoved |= queues < mostQueues.merge(topic, queues, Math::max);
  }

  /** A listener does not read a removed queue again. */
  private boolean mayMissRemovedQueue() {
    return queuesRemoved
        && (hasApplied(Kind.RESTORE_MIDDLE, Kind.RESTORE_RECEIVER) || mayAdmitCopy(Role.RECEIVER));
  }

  void onStored(int shard, Message message) {
    for (Role role : Role.listeners()) {
      if (!role.input().equals(message.topic())) {
        continue;
      }
      Credit credit = new Credit(role, Transfer.of(message));
      byMessageId.put(message.uniqueKey().orElseThrow(), credit);
      lastStoredAtMs.put(credit, message.storeTimeMs());
      Integer former = lastShard.put(credit, shard);
      if (hasApplied(Kind.RESTORE_DATABASE) && lostByBroker.contains(credit) && former != shard) {
        resentElsewhere.add(credit.transfer());
      }
      history.record("stored", describe(shard, message));
      copyHasSent |= credit.transfer().account().equals(ACCOUNT_OF_COPIES);
      Invariant.TRANSFER.require(
          !copyHasSent || mayAdmitCopy(Role.SENDER), "a copy has sent %s in production", credit);
    }
  }

  /**
   * Whether the reports can list each difference: only one store was affected, or only the
   * services' databases went back, and a repair finds all messages.
   */
  private boolean isExact() {
    return !copyHasSent
        && !mayMissRemovedQueue()
        && !configuration.batchesExpire()
        && (Kind.restoresAndCopies().stream().filter(applied::contains).count() <= 1
            || !hasApplied(
                Kind.RESTORE_BROKER, Kind.COPY_BROKER, Kind.COPY_SENDER, Kind.COPY_RECEIVER));
  }

  /** Whether, in addition, all processes were alive throughout. */
  private boolean isUndisturbed() {
    return isExact() && applied.stream().noneMatch(Kind::disturbs);
  }

  /** A copy counts as a restore if its original is silent, or is being restored itself. */
  boolean mayAdmitCopy(Role role) {
    boolean silent = applied.stream().anyMatch(Kind::disturbs) || hasApplied(Kind.RESTORE_BROKER);
    return role == Role.SENDER
        ? hasApplied(Kind.COPY_SENDER) && (silent || hasApplied(Kind.COPY_BROKER))
        : hasApplied(Kind.COPY_RECEIVER) && (silent || hasApplied(Kind.RESTORE_RECEIVER));
  }

  boolean copyHasSent() {
    return copyHasSent;
  }

  private boolean hasApplied(Kind... any) {
    return Stream.of(any).anyMatch(applied::contains);
  }

  /** Checks the rules that hold at any time. */
  void checkCredits(List<Transfer> debits, List<Transfer> credits) {
    Set<Transfer> seen = new HashSet<>();
    Map<String, Transfer> last = new HashMap<>();
    for (Transfer credit : credits) {
      Invariant.TRANSFER.require(seen.add(credit), "%s was credited twice", credit);
      // An admitted copy lacks the original's debits, so those are held while their keys continue.
      if ((configuration.listening() == Listening.ORDERED_PULL
              || configuration.listening().isKeyed())
          && !copyHasSent
          && debits.contains(credit)
          && !resentElsewhere.contains(credit)
          && !wasReleased(credit)) {
        Transfer before = last.put(credit.account(), credit);
        Invariant.KEY_ORDER.require(
            before == null || debits.indexOf(before) < debits.indexOf(credit),
            "%s was credited before %s",
            before,
            credit);
      }
    }
  }

  /** A released message can arrive after later ones of its key, also on the next hop. */
  private boolean wasReleased(Transfer transfer) {
    return Role.listeners().stream()
        .anyMatch(it -> monitor.mayBeDecided(Action.RELEASE, new Credit(it, transfer)));
  }

  /** Returns the first difference on a hop that is neither repaired nor reported yet. */
  Optional<Violation> compare(
      Role role, List<Transfer> debits, List<Transfer> credits, Reports reports) {
    boolean mayBeLost =
        mayMissRemovedQueue() || (configuration.batchesExpire() && hasApplied(Kind.RESTORE_BROKER));
    Predicate<Credit> isMissing =
        it -> !monitor.mayBeDecided(Action.DISCARD, it) && !(mayBeLost && isCovered(it, reports));
    Optional<Violation> lost =
        unlessEmpty(
                Invariant.TRANSFER,
                "debits were never credited: %s",
                difference(role, debits, credits).filter(isMissing))
            .or(() ->
                unlessEmpty(
                    Invariant.TRANSFER,
                    "released messages were never credited: %s",
                    monitor
                        .released()
                        .filter(it -> it.role() == role && !credits.contains(it.transfer()))
                        .filter(isMissing)));
    // The reports cannot be right for both of two databases that have sent.
    return copyHasSent ? lost : lost.or(() -> compareReports(role, debits, credits, reports));
  }

  private Optional<Violation> compareReports(
      Role role, List<Transfer> debits, List<Transfer> credits, Reports reports) {
    List<Credit> listed = listed(reports).filter(it -> it.role() == role).toList();
    List<Credit> held =
        reports.held().stream()
            .map(it -> creditOf(it.messageId()))
            .filter(it -> it.role() == role)
            .distinct()
            .toList();
    Predicate<Credit> isAccountedFor =
        it ->
            credits.contains(it.transfer())
                || held.contains(it)
                || monitor.mayBeDecided(Action.DISCARD, it);
    return unlessEmpty(
            Invariant.RECOVERY_EVENT,
            "credits without a debit are not reported: %s",
            difference(role, credits, debits)
                .filter(it -> !listed.contains(it) && (isExact() || !isCovered(it, reports))))
        .or(() ->
            unlessEmpty(
                Invariant.RECOVERY_EVENT,
                "listed messages have a debit, or are neither credited nor held: %s",
                listed.stream()
                    .filter(it ->
                        (isExact() || !saysUnknown(reports))
                            && (debits.contains(it.transfer()) || !isAccountedFor.test(it)))))
        .or(() ->
            unlessEmpty(
                Invariant.RECOVERY_EVENT,
                "messages stay held although their debits exist: %s",
                held.stream()
                    .filter(it ->
                        debits.contains(it.transfer()) && !isUnmatchedCopy(it, credits, reports))));
  }

  /** Once its record of a batch has expired, a broker does not notice a repetition of the ids. */
  private boolean isUnmatchedCopy(Credit held, List<Transfer> credits, Reports reports) {
    return configuration.batchesExpire()
        && credits.contains(held.transfer())
        && isInReportedPeriod(held, reports);
  }

  private static Stream<Credit> difference(Role role, List<Transfer> all, List<Transfer> except) {
    return all.stream().filter(it -> !except.contains(it)).map(it -> new Credit(role, it));
  }

  private boolean isCovered(Credit credit, Reports latest) {
    return (isLostAtBothEnds(credit) && saysUnknown(latest))
        || Stream.concat(exported.stream(), Stream.of(latest))
            .anyMatch(it -> isInReportedPeriod(credit, it) || listed(it).anyMatch(credit::equals));
  }

  private boolean saysUnknown(Reports latest) {
    return Stream.concat(exported.stream(), Stream.of(latest))
        .flatMap(it -> it.events().stream())
        .anyMatch(it -> it.loss() == RecoveryEvent.Loss.UNKNOWN);
  }

  /** Returns a violation while an event calls a loss unknown that the broker can know. */
  Optional<Violation> compareLosses(Reports reports) {
    boolean knowable = isExact() && !monitor.mayHaveDecisions();
    return unlessEmpty(
        Invariant.RECOVERY_EVENT,
        "the losses of these events stay unknown: %s",
        reports.events().stream()
            .filter(it ->
                it.replaying()
                    || (knowable
                        && it.kind() != RecoveryKind.BROKER_REWOUND
                        && it.loss() == RecoveryEvent.Loss.UNKNOWN))
            .map(it -> it.kind() + " " + it.subject()));
  }

  private Stream<Credit> listed(Reports reports) {
    return reports.messages().stream().map(it -> byMessageId.get(it.messageId()));
  }

  /** No store knows a message that both the broker and the sender have lost. */
  private boolean isLostAtBothEnds(Credit credit) {
    return lostByBroker.contains(credit) && hasApplied(credit.role().previous().restore());
  }

  private boolean isInReportedPeriod(Credit credit, Reports reports) {
    long fromMs = debitedAtMs.get(credit.transfer().number());
    long toMs = lastStoredAtMs.getOrDefault(credit, -1L);

    return reports.periods().anyMatch(it -> it.fromMs() <= toMs && fromMs <= it.toMs());
  }

  private static Optional<Violation> unlessEmpty(
      Invariant invariant, String symptom, Stream<?> found) {
    return Optional.of(found.toList())
        .filter(it -> !it.isEmpty())
        .map(it -> invariant.violation(symptom, it));
  }

  void checkEvents(Reports reports) {
    for (RecoveryEvent event : reports.events()) {
      Invariant.RECOVERY_EVENT.require(
          hasCause(event), event.kind() + " has no cause: %s", event.reports());
      Invariant.RECOVERY_EVENT.require(
          !isExact() || event.unrepaired().isEmpty(),
          event.kind() + " leaves periods to a person: %s",
          event.unrepaired());
    }
    for (RecoveryKind loss : losses) {
      Invariant.RECOVERY_EVENT.require(
          !isUndisturbed() || reports.events().stream().anyMatch(it -> it.kind() == loss),
          "there is no event " + loss);
    }
  }

  private boolean hasCause(RecoveryEvent event) {
    return switch (event.kind()) {
      case BROKER_REWOUND -> hasApplied(Kind.RESTORE_BROKER);
      case SENDER_REWOUND ->
          hasApplied(Kind.RESTORE_SENDER, Kind.RESTORE_MIDDLE) || mayAdmitCopy(Role.SENDER);
      case RECEIVER_REWOUND ->
          event.subject().contains(Role.MIDDLE.name())
              ? hasApplied(Kind.RESTORE_MIDDLE)
              : hasApplied(Kind.RESTORE_RECEIVER) || mayAdmitCopy(Role.RECEIVER);
      case COPY_REFUSED -> hasApplied(Kind.COPY_SENDER, Kind.COPY_RECEIVER);
    };
  }
}
