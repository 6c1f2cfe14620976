package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.topics.GroupPauses;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.util.Optional;

/**
 * Pauses the groups with checkpoints after the restore of a backup that is older than their inboxes
 * are sure to remember. The messages that were unfinished at the backup would otherwise take effect
 * again. Blocks.
 */
public final class RestoredGroupPauser {

  private static final int PAGE_SIZE = 500;

  private static final String REASON =
      "The group is paused, because its inbox may have forgotten the messages that it processed"
          + " after the backup. Unless the inbox has rows from the beginning of this period, skip"
          + " the messages that have taken effect. Then run './mq group resume'.";

  private final Tables tables;
  private final GroupPauses pauses;
  private final RecoveryLog recovery;
  private final long inboxAgeMs;

  /**
   * Creates the pauser.
   *
   * @param inboxAgeMs the age up to which inboxes keep their rows, whatever their margin is
   */
  public RestoredGroupPauser(
      Tables tables, GroupPauses pauses, RecoveryLog recovery, long inboxAgeMs) {
    this.tables = tables;
    this.pauses = pauses;
    this.recovery = recovery;
    this.inboxAgeMs = inboxAgeMs;
  }

  /** Pauses the groups, and lists them in the rewind's event. Idempotent. */
  public void pauseIfTooOld(StoreRewind rewind) {
    TableScan.rows(
            tables, CheckpointKeys.TABLE, CheckpointKeys.LAST.prefix(), Optional.empty(), PAGE_SIZE)
        .forEach(row -> pauseIfTooOld(rewind, row));
  }

  private void pauseIfTooOld(StoreRewind rewind, TableRow checkpoint) {
    long backupMs = Math.max(rewind.keptUntilMs(), CheckpointRow.decode(checkpoint).storedAtMs());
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
