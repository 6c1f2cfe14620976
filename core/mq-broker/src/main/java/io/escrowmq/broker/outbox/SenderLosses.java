package io.escrowmq.broker.outbox;

import java.util.List;
import java.util.Map;

/**
 * The batches whose transactions restored senders have lost, at one moment. The keys are the
 * sources of {@link BatchStamp}s.
 *
 * @param lostAtHome the lost batches of the {@link HomeIntakeSource}
 * @param suspected for the notices that may yet turn out to be copies, the last batch that the
 *     database knows
 */
public record SenderLosses(
    Map<String, LostRange> listed, List<LostRange> lostAtHome, Map<String, Long> suspected) {

  /** The lost batches of one source: those after one sequence, up to and including another. */
  public record LostRange(long after, long last) {}

  public boolean isLost(BatchStamp stamp) {
    return rangesOf(stamp).stream()
        .anyMatch(it -> it.after() < stamp.sequence() && stamp.sequence() <= it.last());
  }

  /** Whether a restore of the batch's source is known, even one that was undone. */
  public boolean hasRestoreOf(BatchStamp stamp) {
    return !rangesOf(stamp).isEmpty();
  }

  private List<LostRange> rangesOf(BatchStamp stamp) {
    if (stamp.isOfHomeIntake()) {
      return lostAtHome;
    }
    LostRange range = listed.get(stamp.source());
    return range == null ? List.of() : List.of(range);
  }

  /** Whether a sender's event can list the batch's messages. */
  public boolean mayBeListed(BatchStamp stamp) {
    LostRange range = listed.get(stamp.source());
    return isLost(stamp)
        || (range != null
            && range.last() == SenderRewindRow.UNKNOWN_END
            && range.after() < stamp.sequence());
  }

  public boolean isSuspected(BatchStamp stamp) {
    return suspected.getOrDefault(stamp.source(), Long.MAX_VALUE) < stamp.sequence();
  }
}
