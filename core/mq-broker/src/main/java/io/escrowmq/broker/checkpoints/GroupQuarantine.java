package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.outbox.SenderLosses;
import io.escrowmq.broker.outbox.SenderStates;
import io.escrowmq.broker.recovery.QuarantineRow;
import io.escrowmq.broker.recovery.QueueQuarantineRow;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The quarantined messages and the unconfirmed senders of one group, and the returns of its
 * offsets. Not thread-safe; blocks. After an exception the object must be replaced.
 */
final class GroupQuarantine {

  private static final Logger LOG = LoggerFactory.getLogger(GroupQuarantine.class);

  private final Storage storage;
  private final TimeSource time;
  private final GroupCursors offsets;
  private final RecoveryLog recovery;
  private final ReplayTracker replays;
  private final SenderStates senders;
  private final String group;
  private final Consumer<Map<QueueId, Long>> afterReset;
  private final SenderChecks checks;
  private final Map<QueueId, QueueQuarantine> queues = new TreeMap<>();
  private @Nullable Facts considered;

  /** Changes whenever a verdict on a quarantined message can. */
  private record Facts(
      SenderLosses losses, boolean recentChecks, long listRevision, long decisionRevision) {}

  /** Loads the group's rows. */
  GroupQuarantine(
      Storage storage,
      TimeSource time,
      GroupCursors offsets,
      RecoveryLog recovery,
      ReplayTracker replays,
      SenderStates senders,
      String group,
      Consumer<Map<QueueId, Long>> afterReset) {
    this.storage = storage;
    this.time = time;
    this.offsets = offsets;
    this.recovery = recovery;
    this.replays = replays;
    this.senders = senders;
    this.group = group;
    this.afterReset = afterReset;
    this.checks = new SenderChecks(storage, time, senders, group);
    QueueQuarantineRow.ofGroup(storage.tables(), group)
        .forEach(it -> queues.put(it.queue(), load(it, true)));
  }

  private QueueQuarantine load(QueueQuarantineRow summary, boolean stored) {
    return new QueueQuarantine(
        storage,
        time,
        recovery,
        replays,
        new QuarantineRules(senders, checks, recovery, replays.letters()),
        summary,
        stored);
  }

  /** Whether the group has neither records nor unconfirmed senders. */
  boolean isEmpty() {
    return checks.isEmpty() && withRows().isEmpty();
  }

  private List<QueueQuarantine> withRows() {
    return queues.values().stream().filter(QueueQuarantine::hasRows).toList();
  }

  QueueQuarantine in(QueueId queue) {
    return queues.computeIfAbsent(queue, _ -> load(QueueQuarantineRow.empty(group, queue), false));
  }

  Map<QueueId, Long> finishedBelow() {
    return withRows().stream()
        .collect(Collectors.toMap(QueueQuarantine::queue, QueueQuarantine::finishedBelow));
  }

  /**
   * Returns the group to the offsets of its restored database.
   *
   * @param deliveredAfterMs the released messages that the group has finished since are read again
   */
  void returnTo(Map<QueueId, Long> checkpoint, long deliveredAfterMs, RecoveryId report) {
    checks.beginAll(report);
    Map<QueueId, Long> targets = new TreeMap<>(checkpoint);
    List<Mutation> rows = new ArrayList<>();
    for (QueueQuarantine it : withRows()) {
      targets.computeIfPresent(
          it.queue(), (_, offset) -> it.beforeReturn(offset, deliveredAfterMs, rows));
    }
    replays.begin(group, targets.keySet(), report);
    reset(targets, rows);
  }

  private void reset(Map<QueueId, Long> targets, List<Mutation> rows) {
    StoreWrites.thenFinish(
        () -> offsets.reset(group, targets, () -> rows), () -> afterReset.accept(targets));
  }

  /** Ends the finished checks and replays, and releases the messages that need not wait. */
  void update() {
    if (checks.endConfirmed()) {
      considered = null;
    }
    List<QueueQuarantine> active = withRows();
    if (!active.isEmpty()) {
      reconsider(active);
    }
    replays.endFinished(group, queue -> !in(queue).awaitsReturn());
    for (QueueQuarantine it : active) {
      it.updatePass(() -> committed(it.queue()))
          .ifPresent(offset -> reset(Map.of(it.queue(), offset), List.of()));
    }
  }

  private void reconsider(List<QueueQuarantine> active) {
    boolean held = active.stream().anyMatch(QueueQuarantine::hasHeldMessages);
    Facts facts =
        new Facts(
            senders.losses(),
            checks.hasRecent(),
            recovery.revision(),
            held ? recovery.decisions().revision() : 0);
    if (!facts.equals(considered)) {
      active.forEach(it -> it.reconsider(first -> beginPass(it, first)));
      considered = facts;
    }
  }

  private void beginPass(QueueQuarantine holds, QuarantineRow first) {
    QueueId queue = holds.queue();
    long committed = committed(queue);
    long from = Math.max(Math.min(first.offset(), committed), storage.log().bounds(queue).min());
    LOG.info("group {} returns to offset {} of {} for released messages", group, from, queue);
    // The replay's filter keeps dead letters from being delivered again. The pass continues the
    // replay that has met the message, if there is one.
    RecoveryId report =
        replays
            .reportOf(group, queue)
            .or(() -> first.reports().stream().skip(1).findFirst())
            .orElseGet(() -> recovery.reportOf(first));
    replays.begin(group, Set.of(queue), report);
    reset(Map.of(queue, from), holds.beginPass(from, committed));
  }

  private long committed(QueueId queue) {
    return offsets.find(group, queue).orElse(0);
  }

  /** Deletes the rows that no replay needs. A check stays while it can quarantine messages. */
  void deleteSettledBefore(long timeMs) {
    withRows().forEach(it -> it.deleteSettledBefore(timeMs));
    if (!replays.isReplaying(group)
        && withRows().stream().noneMatch(QueueQuarantine::hasHeldMessages)) {
      checks.endBefore(timeMs);
    }
  }

  void deleteAll() {
    withRows().forEach(QueueQuarantine::deleteAll);
  }
}
