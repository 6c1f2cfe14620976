package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.MessageLookups;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.topics.GroupPauses;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Pauses a restored receiver before it replays messages that it may have processed longer ago than
 * inboxes are sure to remember. The messages that it sends again could take effect twice in the
 * next service. Thread-safe; blocks.
 */
public final class OldReplayPauser {

  private static final String REASON =
      "The group is paused, because its replay repeats the messages that it has sent in this"
          + " period, and their receivers' inboxes may have forgotten them. Follow 'An old backup"
          + " of a receiver' in docs/operating/recovery.md. Then run './mq group resume'.";

  private final Storage storage;
  private final TimeSource time;
  private final RetentionClock clock;
  private final GroupPauses pauses;
  private final RecoveryLog recovery;
  private final LongSupplier inboxAgeMs;

  /**
   * Creates the pauser.
   *
   * @param inboxAgeMs the age up to which inboxes keep their rows, whatever their margin is
   */
  public OldReplayPauser(
      Storage storage,
      TimeSource time,
      RetentionClock clock,
      GroupPauses pauses,
      RecoveryLog recovery,
      LongSupplier inboxAgeMs) {
    this.storage = storage;
    this.time = time;
    this.clock = clock;
    this.pauses = pauses;
    this.recovery = recovery;
    this.inboxAgeMs = inboxAgeMs;
  }

  /**
   * Pauses the group, and names the period in the report. A lost transaction precedes neither the
   * checkpoint, nor its message, nor the end of a lag that includes the message. Idempotent.
   *
   * @param replayed the first offset of each queue that is read again
   */
  void pauseIfTooOld(
      String group,
      GroupPositions checkpoint,
      GroupPositions current,
      Map<QueueId, Long> replayed,
      RecoveryId report) {
    long ageMs = inboxAgeMs.getAsLong();
    long nowMs = time.nowMs();
    if (nowMs - checkpoint.atMs() <= ageMs) {
      return;
    }
    // After a return or a reset, a group also lags behind messages that it has processed.
    boolean returned = hasReturnedSince(group, checkpoint.atMs());
    long fromMs = nowMs;
    for (Map.Entry<QueueId, Long> first : replayed.entrySet()) {
      QueueId queue = first.getKey();
      boolean reset = current.in(queue).resetCount() != checkpoint.in(queue).resetCount();
      if (returned || reset || !wasUnfinishedWithin(ageMs, group, queue, first.getValue())) {
        fromMs = Math.min(fromMs, MessageLookups.storeMsFrom(storage, queue, first.getValue()));
      }
    }
    if (nowMs - fromMs > ageMs) {
      fromMs = Math.max(fromMs, checkpoint.atMs());
      recovery.write(
          recovery.unrepaired(
              report, new UnrepairedPeriod("group " + group, fromMs, nowMs, REASON)));
      pauses.set(group, true);
    }
  }

  private boolean hasReturnedSince(String group, long timeMs) {
    return TableScan.all(storage.tables(), CheckpointKeys.TABLE, CheckpointKeys.LAST.prefix(group))
        .stream()
        .anyMatch(row -> CheckpointRow.decode(row).returnedAtMs() > timeMs);
  }

  private boolean wasUnfinishedWithin(long ageMs, String group, QueueId queue, long offset) {
    // A recorded lag can end one step after the group has left its lowest offset.
    long sinceMs = clock.observedMs() - ageMs + ageMs / LagRecorder.STEPS_PER_RETENTION;
    return storage
        .tables()
        .get(CheckpointKeys.TABLE, CheckpointKeys.LAG.of(group, queue))
        .filter(row -> QueueLags.decode(row).since(sinceMs).lowestOffset() <= offset)
        .isPresent();
  }
}
