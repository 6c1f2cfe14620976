package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Tells replays whether the senders' databases still have the transactions of stored messages.
 * Sources are named as in {@link BatchStamp}. Thread-safe; blocks only where stated.
 */
public final class SenderStates {

  private final Tables tables;
  private final int shard;
  private final SenderConfirmations confirmations;
  private final SenderRewindReporter rewinds;
  private final HomeIntakeSource home;
  private final Map<String, String> positionKeys = new ConcurrentHashMap<>();

  /** Loads the stored sources. Blocks. */
  public SenderStates(
      Tables tables,
      int shard,
      SenderConfirmations confirmations,
      SenderRewindReporter rewinds,
      HomeIntakeSource home) {
    this.tables = tables;
    this.shard = shard;
    this.confirmations = confirmations;
    this.rewinds = rewinds;
    this.home = home;
    Map<String, Long> _ = lastSequences();
  }

  /** Returns the stamp for the messages of a batch. */
  BatchStamp stampOf(OutboxBatch batch) {
    return new BatchStamp(
        sourceOf(PositionRow.keyOf(batch.lease().source(), batch.lease())), batch.sequence());
  }

  SenderConfirmations confirmations() {
    return confirmations;
  }

  private String sourceOf(String positionKey) {
    String source = BatchStamp.sourceOf(shard, positionKey);
    positionKeys.putIfAbsent(source, positionKey);
    return source;
  }

  /** Returns the key of a source's position; empty for the home intake. */
  String positionKeyOf(String source) {
    return positionKeys.getOrDefault(source, "");
  }

  /** Parses a stamp. Returns empty for none, and for one of another shard or cluster. */
  public Optional<BatchStamp> known(String stampText) {
    return BatchStamp.parse(stampText)
        .filter(it -> it.isOfHomeIntake() || positionKeys.containsKey(it.source()));
  }

  /** Returns the last batch of each source that has sent one. Blocks. */
  public Map<String, Long> lastSequences() {
    Map<String, Long> last = new TreeMap<>();
    for (PositionRow row : PositionRow.readAll(tables)) {
      if (row.position().lastBatchSequence() > 0) {
        last.put(sourceOf(row.key().asUtf8()), row.position().lastBatchSequence());
      }
    }
    long forwarded = home.lastSequence();
    if (forwarded > 0) {
      last.put(BatchStamp.HOME_INTAKE, forwarded);
    }
    return last;
  }

  /**
   * Whether, since a time of {@link TimeSource#steadyMs}, the source's database has proved to have
   * all batches except the {@linkplain #losses lost} ones.
   */
  public boolean isConfirmedAfter(String source, long steadyMs) {
    if (source.equals(BatchStamp.HOME_INTAKE)) {
      return home.isComparedAfter(steadyMs);
    }
    String key = positionKeys.get(source);
    return key != null
        && Stream.concat(Stream.of(key), rewinds.listedSuccessorsOf(key).stream())
            .anyMatch(it -> confirmations.isConfirmedAfter(it, steadyMs));
  }

  public boolean hasLosses() {
    return rewinds.hasRewinds();
  }

  public SenderLosses losses() {
    // A notice is removed after its listings appear, so the notices are read first.
    Map<String, Long> suspected = new HashMap<>();
    rewinds
        .suspectedAfter(confirmations::isConfirmedAfter)
        .forEach((key, sequence) -> suspected.put(sourceOf(key), sequence));
    home.suspectedAfter().ifPresent(it -> suspected.put(BatchStamp.HOME_INTAKE, it));
    Map<String, SenderLosses.LostRange> listed = new HashMap<>();
    rewinds
        .lastListings()
        .forEach((key, it) ->
            listed.put(sourceOf(key), new SenderLosses.LostRange(it.sequence(), it.lastLost())));
    return new SenderLosses(listed, home.lostRanges(), suspected);
  }

  /** Returns the report of the restore that has lost a source's batches. May block. */
  public Optional<RecoveryId> reportOfLoss(String source) {
    return Optional.ofNullable(positionKeys.get(source))
        .map(rewinds.lastListings()::get)
        .map(rewinds::report);
  }
}
