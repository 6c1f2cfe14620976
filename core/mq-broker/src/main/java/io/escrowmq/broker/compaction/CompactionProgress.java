package io.escrowmq.broker.compaction;

import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.topics.CompactionPolicy.KeySource;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;

/**
 * The stored state of one queue's compaction; see {@code docs/internals/formats/blocks.md}.
 *
 * @param cleanOffset below this offset, every key occurs at most once
 * @param tombstoneHorizon the tombstones below this offset have expired
 * @param rounds the completed rounds whose tombstones are not deleted yet, oldest first
 */
record CompactionProgress(
    KeySource keySource, long cleanOffset, long tombstoneHorizon, List<CompletedRound> rounds) {

  private static final String TABLE = "compaction-progress";
  private static final int VERSION = 1;
  private static final int MAX_ROUNDS = 64;

  /**
   * A completed {@code CompactionRound}. Only rounds that found tombstones are stored.
   *
   * @param observedMs the end of the round, by the store's retention clock
   */
  record CompletedRound(long cleanOffset, long observedMs) {}

  /**
   * Reads the state. If the stored state is for a different {@code keySource}, compaction starts
   * from the beginning.
   */
  static CompactionProgress load(Tables tables, QueueId queue, KeySource keySource) {
    return tables
        .get(TABLE, BlockQueue.keyOf(queue))
        .map(CompactionProgress::decode)
        .filter(stored -> stored.keySource == keySource)
        .orElse(new CompactionProgress(keySource, 0, 0, List.of()));
  }

  /**
   * Expires the tombstones of the rounds that had ended by the given time, unless a reader needs
   * them: advances {@code tombstoneHorizon}. The rounds stay until {@link #after}, so that an
   * interrupted deletion is repeated.
   *
   * @param readUntil lowers an offset to the first one that a reader has not finished
   */
  CompactionProgress expireTombstones(long observedMs, LongUnaryOperator readUntil) {
    List<Long> ends =
        rounds.stream()
            .takeWhile(it -> it.observedMs() <= observedMs)
            .map(CompletedRound::cleanOffset)
            .toList();
    if (ends.isEmpty()) {
      return this;
    }
    long read = readUntil.applyAsLong(ends.getLast());
    long horizon = ends.stream().filter(it -> it <= read).reduce(tombstoneHorizon, Math::max);
    return new CompactionProgress(keySource, cleanOffset, horizon, rounds);
  }

  /** Whether tombstones have expired that no completed round has deleted. */
  boolean hasExpiredTombstones() {
    return rounds.stream().anyMatch(it -> it.cleanOffset() <= tombstoneHorizon);
  }

  CompactionProgress after(CompletedRound round, boolean foundTombstones) {
    List<CompletedRound> all = new ArrayList<>(rounds);
    all.removeIf(it -> it.cleanOffset() <= tombstoneHorizon);
    if (foundTombstones) {
      all.add(round);
    }
    if (all.size() > MAX_ROUNDS) {
      // Drop the round whose neighbours are closest in time. Its tombstones then expire with those
      // of the next round, so they never expire too early.
      int densest =
          IntStream.range(1, MAX_ROUNDS)
              .boxed()
              .min(
                  Comparator.comparingLong(
                      i -> all.get(i + 1).observedMs() - all.get(i - 1).observedMs()))
              .orElseThrow();
      all.remove(densest);
    }
    return new CompactionProgress(keySource, round.cleanOffset(), tombstoneHorizon, all);
  }

  Mutation put(QueueId queue) {
    ByteWriter out = new ByteWriter().int8(VERSION).text16(keySource.name());
    out.int64(cleanOffset).int64(tombstoneHorizon);
    out.list32(rounds, (round, to) -> to.int64(round.cleanOffset()).int64(round.observedMs()));
    return new Mutation.Put(TABLE, BlockQueue.keyOf(queue), Bytes.wrap(out.toArray()));
  }

  private static CompactionProgress decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("compaction progress", row.value().toArray(), VERSION);
    return new CompactionProgress(
        KeySource.valueOf(in.text16()),
        in.int64(),
        in.int64(),
        in.list32(from -> new CompletedRound(from.int64(), from.int64())));
  }
}
