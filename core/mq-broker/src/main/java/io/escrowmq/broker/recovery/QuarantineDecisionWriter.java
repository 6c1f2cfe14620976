package io.escrowmq.broker.recovery;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks and stores one decision of an operator. Blocks; for one use. */
final class QuarantineDecisionWriter {

  private static final int DECISIONS_PER_BATCH = 1_000;
  private static final int MAX_NAMED_IDS = 5;

  private final RecoveryLog log;
  private final StoredAuditLog audit;
  private final QuarantineDecision decision;
  private final List<Selection> selected = new ArrayList<>();
  private final Set<String> notFound;

  /** One message of one group, with the keys of the decisions on its copies. */
  private record Selection(List<Bytes> keys, boolean unchecked) {}

  QuarantineDecisionWriter(RecoveryLog log, StoredAuditLog audit, QuarantineDecision decision) {
    this.log = log;
    this.audit = audit;
    this.decision = decision;
    this.notFound = new TreeSet<>(decision.messageIds());
  }

  /** Returns the number of decided messages. If a write fails, a repetition decides the rest. */
  long write(RecoveryId event, QuarantineList held, long nowMs) {
    held.after("").forEach(this::select);
    check(event);
    for (int from = 0; from < selected.size(); from += DECISIONS_PER_BATCH) {
      List<Selection> part =
          selected.subList(from, Math.min(selected.size(), from + DECISIONS_PER_BATCH));
      List<Mutation> batch = new ArrayList<>(from == 0 ? List.of(auditRecord(event)) : List.of());
      List<Bytes> keys = part.stream().flatMap(it -> it.keys().stream()).toList();
      batch.addAll(log.decisions().rowsOf(keys, decision.action(), nowMs));
      String step = keys.getFirst().asUtf8();
      batch.add(RecoveryRows.put(event, decision.action(), step, part.size()));
      batch.add(
          RecoveryRows.put(
              RecoveryRows.stepKey(event, RecoveryRows.UNCHECKED, step),
              new RecoveryRows.Tally(part.stream().filter(Selection::unchecked).count(), 0)));
      batch.add(RecoveryRows.revision(event));
      log.write(batch);
    }
    return selected.size();
  }

  private void select(QuarantineList.HeldCopies copies) {
    QuarantinedMessage shown = copies.shown().message();
    if (decision.selects(shown)) {
      notFound.remove(shown.messageId());
      selected.add(
          new Selection(
              copies.all().stream()
                  .map(RecoveryEvents.ListedHold::message)
                  .filter(it -> it.reason() == shown.reason())
                  .map(QuarantineDecisionTable::keyOf)
                  .distinct()
                  .toList(),
              // A released message is counted when it is delivered.
              decision.action() == QuarantineDecision.Action.DISCARD
                  && shown.reason() == QuarantinedMessage.Reason.SENDER_UNKNOWN));
    }
  }

  private void check(RecoveryId event) {
    String remedy =
        "Nothing was decided. List the messages with './mq recovery held %s', and decide again."
            .formatted(event.text());
    if (!notFound.isEmpty()) {
      throw BrokerExceptions.illegalOperation(
          "%s of the named messages await no decision in this event, such as %s"
              .formatted(
                  notFound.size(),
                  String.join(", ", notFound.stream().limit(MAX_NAMED_IDS).toList())),
          remedy);
    }
    if (decision.expectedMessages().orElse(selected.size()) != selected.size()) {
      throw BrokerExceptions.illegalOperation(
          "the decision would apply to %s messages instead of the %s confirmed ones"
              .formatted(selected.size(), decision.expectedMessages().getAsLong()),
          remedy);
    }
  }

  private Mutation auditRecord(RecoveryId event) {
    Map<String, Object> details = new TreeMap<>();
    details.put("messages", selected.size());
    details.put("group", decision.group().orElse("all"));
    details.put("held", decision.reason().map(Enum::name).orElse("all"));
    details.put(
        "ids",
        decision.messageIds().isEmpty()
            ? "all"
            : String.join(",", new TreeSet<>(decision.messageIds())));
    return audit.record(
        switch (decision.action()) {
          case RELEASE -> "recovery.release";
          case DISCARD -> "recovery.discard";
        },
        event.text(),
        Map.of(),
        details);
  }
}
