package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.letters.FailedMessages;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.topics.GroupPauses;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Pauses the groups with checkpoints after the restore of a backup that is older than their inboxes
 * are sure to remember. The messages that were unfinished at the backup would otherwise take effect
 * again. After any rewind, also pauses the groups whose inboxes do not know which messages a
 * dead-letter handler has refunded. Blocks.
 */
public final class RestoredGroupPauser {

  private static final int PAGE_SIZE = 500;
  private static final Bytes SERVED_AT = Bytes.utf8("served-at");
  private static final long MARK_INTERVAL_MS = Duration.ofHours(1).toMillis();

  private static final String REASON =
      "The group is paused, because its inbox may have forgotten the messages that it processed"
          + " after the backup. Unless the inbox has rows from the beginning of this period, skip"
          + " the messages that have taken effect. Then run './mq group resume'.";

  private final Storage storage;
  private final TimeSource time;
  private final GroupPauses pauses;
  private final RecoveryLog recovery;
  private final FailedMessages failed;
  private final long inboxAgeMs;

  /**
   * Creates the pauser.
   *
   * @param inboxAgeMs the age up to which inboxes keep their rows, whatever their margin is
   */
  public RestoredGroupPauser(
      Storage storage,
      TimeSource time,
      GroupPauses pauses,
      RecoveryLog recovery,
      FailedMessages failed,
      long inboxAgeMs) {
    this.storage = storage;
    this.time = time;
    this.pauses = pauses;
    this.recovery = recovery;
    this.failed = failed;
    this.inboxAgeMs = inboxAgeMs;
  }

  /**
   * Marks the store regularly, because the last message of a quiet shard would make a current copy
   * look like an old backup.
   */
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(MARK_INTERVAL_MS, "recording that the shard is served", this::markServed);
  }

  private void markServed() {
    if (checkpoints().findAny().isPresent()) {
      Bytes nowMs = Bytes.utf8(Long.toString(time.nowMs()));
      StoreWrites.atomic(storage, new Mutation.Put(ShardHistory.TABLE, SERVED_AT, nowMs));
    }
  }

  private Stream<TableRow> checkpoints() {
    return TableScan.rows(
        storage.tables(),
        CheckpointKeys.TABLE,
        CheckpointKeys.LAST.prefix(),
        Optional.empty(),
        PAGE_SIZE);
  }

  /**
   * Pauses each group with a dead-letter handler that does not share its inbox. Idempotent.
   *
   * @param exempt the groups that operators cannot resume
   */
  public void pauseHandled(Predicate<String> exempt) {
    separateHandlers().keySet().stream()
        .filter(exempt.negate())
        .forEach(it -> pauses.set(it, true));
  }

  /** Returns the reason for each group that {@link #pauseHandled} has paused. */
  public Map<String, String> pausedForHandlers() {
    Map<String, String> reasons = new TreeMap<>();
    separateHandlers().forEach((group, handlers) -> reasons.put(group, reasonFor(handlers)));
    reasons.keySet().removeIf(it -> !pauses.contains(it));
    return reasons;
  }

  private static String reasonFor(Set<String> handlers) {
    return "The group is paused, because it would process the messages that "
        + String.join(" or ", handlers)
        + " has handled in this period, and may have refunded. Follow 'Refunded messages' in"
        + " docs/operating/recovery.md. Then run './mq group resume'.";
  }

  private Map<String, Set<String>> separateHandlers() {
    Map<String, Set<String>> handlers = failed.handlers().possible();
    handlers.values().forEach(it -> it.removeIf(this::sharesInbox));
    handlers.values().removeIf(Set::isEmpty);
    return handlers;
  }

  private boolean sharesInbox(String handler) {
    return storage
        .tables()
        .get(CheckpointKeys.TABLE, CheckpointKeys.SHARED.prefix(handler))
        .isPresent();
  }

  /** Pauses the groups, and lists them in the rewind's event. Idempotent. */
  public void pauseIfTooOld(StoreRewind rewind) {
    long servedMs =
        storage
            .tables()
            .get(ShardHistory.TABLE, SERVED_AT)
            .map(row -> Long.parseLong(row.value().asUtf8()))
            .filter(atMs -> atMs < rewind.atMs())
            .orElse(0L);
    long keptUntilMs = Math.max(rewind.keptUntilMs(), servedMs);
    checkpoints().forEach(row -> pauseIfTooOld(rewind, keptUntilMs, row));
  }

  private void pauseIfTooOld(StoreRewind rewind, long keptUntilMs, TableRow checkpoint) {
    long backupMs = Math.max(keptUntilMs, CheckpointRow.decode(checkpoint).storedAtMs());
    if (rewind.atMs() - backupMs > inboxAgeMs) {
      String group = CheckpointKeys.groupOf(checkpoint.key());
      pauses.set(group, true);
      RecoveryId event =
          recovery.openRewind(Long.toString(rewind.atMs()), rewind.keptUntilMs(), rewind.atMs());
      recovery.write(
          recovery.unrepaired(
              event, new UnrepairedPeriod("group " + group, backupMs, rewind.atMs(), REASON)));
    }
  }
}
