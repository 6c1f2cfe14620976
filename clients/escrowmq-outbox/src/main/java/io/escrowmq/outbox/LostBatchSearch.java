package io.escrowmq.outbox;

import io.escrowmq.light.internal.outbox.OutboxBrokers.Loss;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import io.escrowmq.light.internal.outbox.OutboxBrokers.SentBatch;
import io.escrowmq.outbox.SentBatchLog.LastBatch;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Follows a broker's recorded batches from the newest one back to the first that the broker has.
 * Pure logic; not thread-safe.
 */
final class LostBatchSearch {
  private final String origin;
  private final LastBatch recorded;
  private final LastBatch remembered;
  private final Optional<KeptBatch> newestKept;
  private boolean recordedLost;
  private boolean rememberedLost;
  private @Nullable KeptBatch surviving;
  private @Nullable KeptBatch oldestLost;

  /** Whether the batch before {@link #oldestLost} is lost too. */
  private boolean previousLost;

  private long lostMessages;

  /**
   * The time of the newest lost batch that follows a lost batch which is not kept; 0 if there is
   * none.
   */
  private long gapEndMs;

  /**
   * Begins a search.
   *
   * @param origin the table's first source
   * @param recorded the last batch in the database, which can be a second behind the kept batches
   * @param remembered the last batch in the relay's memory
   */
  LostBatchSearch(
      String origin, LastBatch recorded, LastBatch remembered, Optional<KeptBatch> newestKept) {
    this.origin = origin;
    this.recorded = recorded;
    // A later epoch has reconciled the remembered batch. A table without a record was moved or
    // emptied.
    boolean outdated = recorded.epoch() > remembered.epoch() || recorded.equals(LastBatch.NONE);
    this.remembered = outdated ? recorded : remembered;
    this.newestKept = newestKept;
  }

  /** Returns the batches to compare for a page of kept batches. */
  List<SentBatch> batchesOf(List<KeptBatch> page) {
    return Stream.concat(
            Stream.of(recorded.batch(), remembered.batch()),
            page.stream().flatMap(it -> Stream.of(it.batch(), it.previous())))
        .filter(it -> it.sequence() > 0)
        .distinct()
        .toList();
  }

  /** Takes the broker's answer for a page, and returns whether the search has ended. */
  boolean accept(List<KeptBatch> page, Set<SentBatch> lost) {
    recordedLost = lost.contains(recorded.batch());
    rememberedLost = lost.contains(remembered.batch());
    for (KeptBatch kept : page) {
      checkGapAfter(kept);
      if (!lost.contains(kept.batch())) {
        surviving = kept;
        return true;
      }
      oldestLost = kept;
      previousLost = lost.contains(kept.previous());
      lostMessages += kept.messages();
    }
    if (page.isEmpty()) {
      checkGapAfter(null);
    }
    return page.isEmpty();
  }

  private void checkGapAfter(@Nullable KeptBatch older) {
    if (oldestLost == null) {
      return;
    }
    // The expired batches of a former source cannot be compared.
    boolean followsOtherSource =
        oldestLost.previousSequence() == 0 && !oldestLost.batch().source().equals(origin);
    if (older == null
        ? previousLost || followsOtherSource
        : previousLost && !older.precedes(oldestLost)) {
      gapEndMs = Math.max(gapEndMs, oldestLost.sentAtMs());
    }
  }

  /** Returns the lowest number of a kept batch that the broker lacks. */
  long firstLostNumber() {
    return oldestLost == null ? Long.MAX_VALUE : oldestLost.number();
  }

  long lostMessages() {
    return lostMessages;
  }

  boolean brokerWentBack() {
    return recordedLost || rememberedLost || oldestLost != null;
  }

  boolean hasRecord() {
    return !recorded.equals(LastBatch.NONE);
  }

  boolean isRecorded(SentBatch batch) {
    return recorded.batch().equals(batch) || isKept(batch);
  }

  boolean isKept(SentBatch batch) {
    return surviving != null && surviving.batch().equals(batch);
  }

  /** Returns the newest batch of the recorded source that both ends are known to have. */
  LastBatch lastCommon() {
    LastBatch common = recordedLost ? LastBatch.NONE : recorded;
    return surviving != null
            && surviving.batch().source().equals(recorded.batch().source())
            && surviving.batch().sequence() > common.batch().sequence()
        ? new LastBatch(surviving.batch(), surviving.sentAtMs(), recorded.epoch())
        : common;
  }

  /**
   * Returns the broker's losses, after the search has ended.
   *
   * @param stored the broker's last batch of the claimed source
   */
  List<Loss> brokerLosses(LastBatch stored, boolean keeping, long nowMs) {
    long fromMs = surviving == null ? stored.sentAtMs() : surviving.sentAtMs();
    Map<LossKind, Long> ends = new TreeMap<>();
    if (gapEndMs > 0) {
      ends.put(LossKind.BROKER_NOT_KEPT, gapEndMs);
    }
    if (recordedLost && followsKept(recorded)) {
      ends.put(LossKind.BROKER_NOT_KEPT, nowMs);
    }
    if (isLostWithoutRecord()) {
      ends.put(keeping ? LossKind.BOTH : LossKind.BROKER_NOT_KEPT, nowMs);
    }
    if (oldestLost != null) {
      ends.put(LossKind.BROKER_REPLAYED, nowMs);
    }
    SentBatch last = stored.batch();
    List<Loss> losses = new ArrayList<>();
    ends.forEach((kind, toMs) ->
        losses.add(new Loss(kind, last.source(), last.sequence(), fromMs, toMs, lostMessages)));
    return losses;
  }

  /** Whether the table has changed to this source since the last reconciliation. */
  boolean isNewSource(String source) {
    return hasRecord() && !recorded.batch().source().equals(source);
  }

  /** Returns the loss that has caused a {@linkplain #isNewSource new source}. */
  Loss senderLoss(long nowMs) {
    LastBatch known = lastCommon().equals(LastBatch.NONE) ? beforeLostBatches() : lastCommon();
    return new Loss(
        LossKind.SENDER,
        known.batch().source(),
        known.batch().sequence(),
        known.sentAtMs(),
        nowMs,
        0);
  }

  /** Batches that the database does not know can have the sequences of the lost ones. */
  private LastBatch beforeLostBatches() {
    if (oldestLost == null) {
      return recorded;
    }
    String source = recorded.batch().source();
    long sequence = oldestLost.batch().source().equals(source) ? oldestLost.previousSequence() : 0;
    return new LastBatch(
        new SentBatch(source, sequence, 0), oldestLost.sentAtMs(), recorded.epoch());
  }

  private boolean isLostWithoutRecord() {
    return rememberedLost
        && !remembered.batch().equals(recorded.batch())
        && followsKept(remembered);
  }

  private boolean followsKept(LastBatch last) {
    return newestKept
        .map(KeptBatch::batch)
        .filter(it ->
            it.source().equals(last.batch().source()) && it.sequence() >= last.batch().sequence())
        .isEmpty();
  }
}
