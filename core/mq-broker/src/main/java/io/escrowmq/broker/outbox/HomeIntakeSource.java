package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.OptionalLong;

/**
 * The intake tables of the home database, as one source of a shard in another database. Its batches
 * are those that shard 0 forwards. Thread-safe; blocks only where stated.
 */
public interface HomeIntakeSource {

  /** Returns the last received batch; 0 if there is none, or if the shard is at home. Blocks. */
  long lastSequence();

  /** Returns the batches that restores of home have undone. */
  List<SenderLosses.LostRange> lostRanges();

  /** Returns the id of the report that lists the messages of a lost range. */
  RecoveryId reportOf(SenderLosses.LostRange range);

  /** While a loss is being listed, returns the last batch that home knows. */
  OptionalLong suspectedAfter();

  /** Whether home was compared with this shard after a time of {@link TimeSource#steadyMs}. */
  boolean isComparedAfter(long steadyMs);
}
