package io.escrowmq.tx;

import io.escrowmq.spi.protocol.TransactionServices;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.audit.AuditedMessage;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.DecisionRequest;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.ParkReason;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckRuleRegistry;
import io.escrowmq.tx.rules.CheckRules;
import io.escrowmq.tx.rules.MessageCheckRules;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The transaction state machine: maps an event and the known state to a reply or to one atomic
 * batch. It is pure: no clock, no I/O, no state. It implements the transitions T1 to T18 in the
 * table of {@code docs/reference/transactions.md}.
 *
 * <p>Every batch that decides contains {@link Mutation.RequireHeld}, so exactly one of any number
 * of concurrent deciders wins, even if their state was stale. A message with a delivery time stays
 * held after its commit. For such a message, a row in {@link #DECIDED_TABLE} replaces the release
 * as the marker of the decision, and every batch about the message requires that row to be absent.
 *
 * @param retentionClock the store's clock for the age of its data; if empty, only the wall clock is
 *     used
 */
record TransactionStateMachine(
    CheckRuleRegistry rules,
    Optional<RetentionClock> retentionClock,
    RestoredTransactions restored) {

  /** The table of committed messages that wait for their delivery time, keyed by hold id. */
  static final String DECIDED_TABLE = "tx-decided";

  /** The result of a request to end a transaction. */
  sealed interface EndStep {

    /** Replies without changing anything. */
    record Reply(Ended outcome) implements EndStep {}

    /** Changes nothing, because the opposite decision is recorded. */
    record Conflict(Decision recorded) implements EndStep {}

    /**
     * Writes the batch. If it is not applied, another request decided first, and the state must be
     * read again.
     *
     * @param visibleAtMs when a committed message becomes visible, in milliseconds since the epoch;
     *     0 for immediately, and for a rollback
     */
    record WriteDecision(WriteBatch batch, HoldAttributes before, long visibleAtMs)
        implements EndStep {}
  }

  /** The batch that holds a message, and the resulting state of its transaction. */
  record Held(TxHandle txHandle, TransactionState.Open open, WriteBatch batch) {}

  /** The action for a transaction that is due for a check-back. */
  sealed interface CheckStep {

    /** Sends a check-back if the group is reachable. */
    record SendCheckBack(HoldAttributes attributes, TxHandle handle, CheckRules rules)
        implements CheckStep {}

    /** Parks the transaction, which stops its check-backs. */
    record Park(WriteBatch batch, HoldAttributes attributes, TxHandle handle, ParkReason reason)
        implements CheckStep {}
  }

  /** T1: holds the message. */
  Held hold(HalfMessage half, TxHandle handle, long nowMs) {
    Message message = half.encode().apply(handle);
    HoldAttributes attributes = attributesFor(half, MessageCheckRules.of(message), nowMs);
    WriteBatch batch =
        WriteBatch.of(
            new Mutation.Hold(
                handle.holdId(),
                half.queue(),
                message,
                HoldKind.TRANSACTION,
                attributes.firstCheckAtMs(),
                attributes.encode()));
    return new Held(
        handle, new TransactionState.Open(half.queue(), attributes, message.keys()), batch);
  }

  /** Joins holds and other mutations in one batch. A hold's outcome has the index of the hold. */
  static WriteBatch holdAll(List<Held> holds, List<Mutation> others) {
    WriteBatch.Builder batch = WriteBatch.builder();
    holds.forEach(it -> batch.addAll(it.batch().mutations()));
    return batch.addAll(others).build();
  }

  private HoldAttributes attributesFor(
      HalfMessage half, MessageCheckRules messageRules, long nowMs) {
    CheckRules resolved =
        messageRules.appliedTo(rules.of(half.producerGroup(), half.queue().topic()));
    long delayMs = half.immunity().orElse(resolved.first()).toMillis();
    long firstMs = Math.min(delayMs, resolved.maxAge().toMillis());
    return HoldAttributes.fresh(half, messageRules, nowMs, later(nowMs, firstMs));
  }

  /**
   * T5, T7, T8, T9: handles a request to end a transaction, from a producer, a check-back response
   * or an operator.
   */
  EndStep end(DecisionRequest request, TransactionState known, long nowMs) {
    Decision requested = request.decision().orElseThrow();
    return switch (known) {
      case TransactionState.NotFound _ -> new EndStep.Reply(new Ended.NotFound());
      case TransactionState.Decided it ->
          it.decision() == requested
              ? new EndStep.Reply(new Ended.Decided(toProducerDecision(requested), true))
              : new EndStep.Conflict(it.decision());
      case TransactionState.Open open ->
          mayDecide(request, open)
              ? decide(request, requested, open, nowMs)
              : new EndStep.Reply(new Ended.WrongGroup());
    };
  }

  /** Converts a decision to the type that producers use. */
  static TransactionServices.Decision toProducerDecision(Decision decision) {
    return switch (decision) {
      case COMMIT -> TransactionServices.Decision.COMMIT;
      case ROLLBACK -> TransactionServices.Decision.ROLLBACK;
    };
  }

  /**
   * T10, T13: handles a check-back that is due.
   *
   * @throws IllegalArgumentException if the coordinator did not write this hold
   */
  CheckStep check(HoldEntry entry, long nowMs) {
    HoldAttributes attributes = attributesOf(entry);
    TxHandle handle =
        TxHandle.of(entry.id())
            .orElseThrow(() -> new IllegalArgumentException(entry.id() + " is not a handle"));
    CheckRules resolved = rulesOf(entry, attributes);
    if (restored.contains(attributes)) {
      // Earlier releases cannot read a further reason. The recovery event names the cause.
      return park(entry, attributes, handle, ParkReason.TOO_OLD, nowMs);
    }
    if (resolved.limit() > 0 && attributes.attempts() >= resolved.limit()) {
      return park(entry, attributes, handle, ParkReason.CHECKS_USED_UP, nowMs);
    }
    if (hasReachedMaxAge(attributes.agesFromMs(), resolved.maxAge(), nowMs)) {
      return park(entry, attributes, handle, ParkReason.TOO_OLD, nowMs);
    }
    return new CheckStep.SendCheckBack(attributes, handle, resolved);
  }

  private static HoldAttributes attributesOf(HoldEntry entry) {
    return HoldAttributes.decode(entry.attributes())
        .orElseThrow(
            () -> new IllegalArgumentException(entry.id() + " was not held by a transaction"));
  }

  /**
   * Whether the maximum age has passed by both the wall clock and the store's clock, because the
   * wall clock may be wrong.
   */
  private boolean hasReachedMaxAge(long fromMs, Duration maxAge, long nowMs) {
    return nowMs - fromMs >= maxAge.toMillis()
        && retentionClock.map(clock -> fromMs <= clock.storedBefore(maxAge)).orElse(true);
  }

  private CheckRules rulesOf(HoldEntry entry, HoldAttributes attributes) {
    return attributes
        .messageRules()
        .appliedTo(rules.of(attributes.producerGroup(), entry.queue().topic()));
  }

  /** T10: records that a check-back was written to a connection. */
  WriteBatch afterCheckSent(
      CheckStep.SendCheckBack due, HoldAttributes asked, Optional<Duration> after, long nowMs) {
    long delayMs =
        after
            .map(Duration::toMillis)
            .orElseGet(() -> due.rules().delayAfterMs(asked.attempts(), due.handle().b()));
    return rescheduled(due.handle().holdId(), asked, HoldKind.TRANSACTION, later(nowMs, delayMs))
        .durability(Durability.WRITTEN)
        .build();
  }

  /** Returns the wake-up time to which the batch reschedules a transaction. */
  static long wakeAtMs(WriteBatch batch) {
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Reschedule reschedule) {
        return reschedule.wakeAtMs();
      }
    }
    throw new IllegalArgumentException("the batch contains no reschedule mutation: " + batch);
  }

  /**
   * Postpones a check-back that failed for a reason specific to this transaction. The attempt is
   * not counted.
   */
  WriteBatch postponed(HoldEntry entry, long nowMs) {
    return WriteBatch.builder()
        .add(new Mutation.RequireHeld(entry.id()))
        .add(absentRow(entry.id()))
        .add(
            new Mutation.Reschedule(
                entry.id(),
                HoldKind.TRANSACTION,
                later(nowMs, postponeMs(entry)),
                entry.attributes()))
        .durability(Durability.WRITTEN)
        .build();
  }

  /**
   * Returns the batch that moves a check-back to an earlier time if it was scheduled before the
   * clock was set back, or empty if no correction is needed.
   *
   * @throws IllegalArgumentException if the coordinator did not write this hold
   */
  Optional<WriteBatch> corrected(HoldEntry entry, ClockStep step, long nowMs) {
    HoldAttributes attributes = attributesOf(entry);
    long plannedAtMs = Math.max(attributes.agesFromMs(), attributes.lastAskedAtMs());
    long earlierMs = step.earlierMs(plannedAtMs, nowMs);
    if (earlierMs == 0) {
      return Optional.empty();
    }
    return Optional.of(
        rescheduled(
                entry.id(),
                attributes.earlier(step, nowMs),
                HoldKind.TRANSACTION,
                // Use at least nowMs + 1, because CheckScheduler's front cursor has already passed
                // earlier times.
                Math.max(nowMs + 1, entry.wakeAtMs() - earlierMs))
            .durability(Durability.WRITTEN)
            .build());
  }

  /** T14: resumes check-backs for a parked transaction immediately, and restarts its age. */
  WriteBatch rearm(TxHandle handle, TransactionState.Open open, DecisionMaker decider, long nowMs) {
    return rescheduled(
            handle.holdId(), open.attributes().rearmed(nowMs), HoldKind.TRANSACTION, nowMs)
        .add(
            AuditTrail.append(
                AuditTrail.Event.REARMED, subject(handle, open), decider, nowMs, Map.of()))
        .build();
  }

  static Bytes rowKey(HoldId id) {
    return Bytes.wrap(
        ByteBuffer.allocate(HoldId.BYTES).putLong(id.high()).putLong(id.low()).array());
  }

  /**
   * Whether the decider may decide the transaction. Operators and policies always may; all others
   * must belong to the transaction's producer group.
   */
  static boolean mayDecide(DecisionRequest request, TransactionState.Open open) {
    return switch (request.decider().kind()) {
      case PRODUCER, CHECK_ANSWER, HTTP_CHECK, SQL_CHECK, PULL_CHECK ->
          open.attributes().producerGroup().equals(request.producerGroup());
      case OPERATOR, POLICY -> true;
    };
  }

  private static EndStep.WriteDecision decide(
      DecisionRequest request, Decision decision, TransactionState.Open open, long nowMs) {
    HoldId id = request.handle().holdId();
    HoldAttributes attributes = open.attributes();
    long deliverAtMs = attributes.deliverAtMs();
    boolean later = decision == Decision.COMMIT && deliverAtMs > nowMs;
    WriteBatch.Builder batch = undecided(id, attributes);
    if (later) {
      HoldAttributes decided = attributes.with(Optional.of(decision), Optional.empty());
      batch.add(new Mutation.Reschedule(id, HoldKind.DELAY, deliverAtMs, decided.encode()));
      batch.add(
          new Mutation.Put(
              DECIDED_TABLE, rowKey(id), CommitMarkerCleaner.value(nowMs, deliverAtMs)));
    } else {
      batch.add(decision == Decision.COMMIT ? new Mutation.Release(id) : new Mutation.Discard(id));
    }
    batch
        .patient(!request.awaited())
        .add(
            AuditTrail.append(
                AuditTrail.Event.DECIDED,
                subject(request.handle(), open),
                request.decider(),
                nowMs,
                decided(request, decision, open)))
        .addAll(request.alongside());
    return new EndStep.WriteDecision(batch.build(), attributes, later ? deliverAtMs : 0);
  }

  private static Map<String, Object> decided(
      DecisionRequest request, Decision decision, TransactionState.Open open) {
    HoldAttributes attributes = open.attributes();
    Map<String, Object> fields =
        Map.of(
            "decision", decision.name(),
            "heldAt", attributes.heldAtMs(),
            "attempts", attributes.attempts(),
            "deliverAt", attributes.deliverAtMs());
    // After a rollback, only the audit record has the keys.
    boolean rollback = decision == Decision.ROLLBACK;
    if (open.keys().isEmpty() || (!rollback && !request.isManual())) {
      return fields;
    }
    List<String> keys = AuditedMessage.recordable(open.keys());
    Map<String, Object> withKeys = new HashMap<>(fields);
    withKeys.put(AuditTrail.KEYS, keys);
    if (rollback && keys.size() < open.keys().size()) {
      withKeys.put(AuditTrail.KEYS_OMITTED, true);
    }
    return withKeys;
  }

  /** T8: returns the audit record of a request that contradicts the recorded decision. */
  static WriteBatch conflict(DecisionRequest request, Decision recorded, long nowMs) {
    // The producer group and the unique key were deleted with the hold, so the record uses the
    // group named in the request.
    AuditTrail.Subject subject =
        new AuditTrail.Subject(request.handle().toString(), request.producerGroup(), "", "");
    return WriteBatch.of(
        AuditTrail.append(
            AuditTrail.Event.CONFLICT,
            subject,
            request.decider(),
            nowMs,
            Map.of(
                "recorded",
                recorded.name(),
                "requested",
                request.decision().orElseThrow().name())));
  }

  private CheckStep.Park park(
      HoldEntry entry, HoldAttributes before, TxHandle handle, ParkReason reason, long nowMs) {
    HoldAttributes attributes = before.with(Optional.empty(), Optional.of(reason));
    TransactionState.Open open = new TransactionState.Open(entry.queue(), attributes);
    WriteBatch batch =
        rescheduled(entry.id(), attributes, HoldKind.PARKED, Mutation.Hold.NEVER)
            .add(
                AuditTrail.append(
                    AuditTrail.Event.PARKED,
                    subject(handle, open),
                    new DecisionMaker(DecisionMaker.Kind.POLICY, "check-policy", reason.name()),
                    nowMs,
                    Map.of("heldAt", attributes.heldAtMs(), "attempts", attributes.attempts())))
            .build();
    return new CheckStep.Park(batch, attributes, handle, reason);
  }

  private static WriteBatch.Builder rescheduled(
      HoldId id, HoldAttributes attributes, HoldKind kind, long wakeAtMs) {
    return undecided(id, attributes)
        .add(new Mutation.Reschedule(id, kind, wakeAtMs, attributes.encode()));
  }

  /** Starts a batch that has no effect if the transaction was decided in the meantime. */
  private static WriteBatch.Builder undecided(HoldId id, HoldAttributes attributes) {
    WriteBatch.Builder batch = WriteBatch.builder().add(new Mutation.RequireHeld(id));
    return attributes.deliverAtMs() > 0 ? batch.add(absentRow(id)) : batch;
  }

  static AuditTrail.Subject subject(TxHandle handle, TransactionState.Open open) {
    return new AuditTrail.Subject(
        handle.toString(),
        open.attributes().producerGroup(),
        open.attributes().uniqueKey(),
        open.queue().toString());
  }

  private static Mutation.Require absentRow(HoldId id) {
    return new Mutation.Require(DECIDED_TABLE, rowKey(id), Mutation.Require.ABSENT);
  }

  /**
   * Returns the check-back interval of the transaction's rules, or the default interval if the hold
   * cannot be decoded.
   */
  private long postponeMs(HoldEntry entry) {
    CheckRules resolved;
    try {
      resolved =
          HoldAttributes.decode(entry.attributes())
              .map(it -> rulesOf(entry, it))
              .orElse(CheckRules.DEFAULT);
    } catch (IllegalStateException | IllegalArgumentException _) {
      resolved = CheckRules.DEFAULT;
    }
    return resolved.interval().toMillis();
  }

  private static long later(long nowMs, long byMs) {
    return byMs >= Mutation.Hold.NEVER - nowMs ? Mutation.Hold.NEVER - 1 : nowMs + byMs;
  }
}
