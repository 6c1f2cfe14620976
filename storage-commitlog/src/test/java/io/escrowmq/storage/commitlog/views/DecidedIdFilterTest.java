package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldId;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies that the filter never misses a decided id, for any distribution of ids and after a
 * restart.
 */
class DecidedIdFilterTest {

  private static final int MANY = 12_000;
  private static final HoldDecision DECISION = new HoldDecision(true, 1, 5, 1_000);

  /** The distance between two ids whose leading timestamps are two milliseconds apart. */
  private static final long STEP = 1L << 32;

  @TempDir Path directory;

  @Test
  void idsOfOneTimeLeaveTheRestFree() {
    List<HoldId> ids =
        IntStream.range(0, MANY).mapToObj(i -> new HoldId((1L << 62) + i * STEP, i)).toList();
    HoldId later = new HoldId((1L << 62) + 3_600_000 * STEP, 1);
    decide(ids);
    try (ViewStore store = ViewStore.open(directory)) {
      DecidedIdFilter spans = DecidedIdFilter.of(store);
      assertThat(ids).allMatch(spans::mayHave);
      assertThat(spans.mayHave(later)).isFalse();
      assertThat(spans.mayHave(new HoldId(0, 0))).isFalse();
      spans.add(later, 1_000);
      assertThat(spans.mayHave(later)).isTrue();
    }
  }

  @Test
  void idsAnywhereAreFoundAllTheSame() {
    Random random = new Random(5);
    List<HoldId> ids =
        IntStream.range(0, MANY).mapToObj(i -> new HoldId(random.nextLong(), i)).toList();
    decide(ids);
    try (LogViews views = LogViews.open(directory, at -> 0)) {
      assertThat(ids).allMatch(id -> views.holdsView().decision(id).isPresent());
      assertThat(views.holdsView().decision(new HoldId(random.nextLong(), -1))).isEmpty();
    }
  }

  @Test
  void stretchesAreFreeAgainWhenTheirDecisionsAreForgotten() {
    long day = Duration.ofDays(1).toMillis();
    HoldId old = new HoldId(1L << 61, 1);
    HoldId recent = new HoldId(1L << 62, 2);
    try (LogViews views = LogViews.open(directory, at -> 0)) {
      DecidedIdFilter spans = views.holdsView().decidedIdFilter();
      views.stage(new ViewEffect.DecisionRestored(old, decidedAt(day), Optional.empty()));
      views.stage(new ViewEffect.DecisionRestored(recent, decidedAt(30 * day), Optional.empty()));
      views.publish();

      views.expiry().deleteDecisions(20 * day, MANY, Bytes.EMPTY);
      assertThat(views.holdsView().decision(old))
          .as("in memory, kept until it is stored")
          .isPresent();
      views.checkpoint(new LogViews.Checkpoint(1, 1, 1, LogViews.AppliedEntry.NONE), true);
      assertThat(spans.mayHave(old)).isTrue();

      views.expiry().deleteDecisions(2 * day, MANY, Bytes.EMPTY);
      assertThat(spans.mayHave(old)).as("its week is not over").isTrue();
      views.expiry().deleteDecisions(20 * day, MANY, Bytes.EMPTY);
      assertThat(spans.mayHave(old)).isFalse();
      assertThat(spans.mayHave(recent)).isTrue();
      assertThat(views.holdsView().decision(recent)).isPresent();
    }
  }

  /**
   * A deletion step resumes where the previous step ended, so an older decision stays until the
   * next retention run.
   */
  @Test
  void aStepOfForgettingGoesOnWhereTheLastOneEnded() {
    try (LogViews views = LogViews.open(directory, at -> 0)) {
      for (int i = 1; i <= 3; i++) {
        store(views, i);
      }
      Optional<Bytes> next = views.expiry().deleteDecisions(10, 2, Bytes.EMPTY);
      assertThat(next).isPresent();
      assertThat(left(views)).containsExactly(3);
      store(views, 0);
      assertThat(views.expiry().deleteDecisions(10, 2, next.get())).isEmpty();
      assertThat(left(views)).containsExactly(0);
      assertThat(views.expiry().deleteDecisions(10, 2, Bytes.EMPTY)).isEmpty();
      assertThat(left(views)).isEmpty();
    }
  }

  private static void store(LogViews views, int number) {
    views.stage(
        new ViewEffect.DecisionRestored(
            new HoldId(number, 1), decidedAt(number), Optional.empty()));
    views.publish();
    views.checkpoint(new LogViews.Checkpoint(1, 1, 1, LogViews.AppliedEntry.NONE), true);
  }

  private static List<Integer> left(LogViews views) {
    return IntStream.range(0, 4)
        .filter(number -> views.holdsView().decision(new HoldId(number, 1)).isPresent())
        .boxed()
        .toList();
  }

  @Test
  void anEmptyStoreHasNothing() {
    try (ViewStore store = ViewStore.open(directory)) {
      assertThat(DecidedIdFilter.of(store).mayHave(new HoldId(-1, -1))).isFalse();
    }
  }

  private static HoldDecision decidedAt(long timeMs) {
    return new HoldDecision(true, 1, 5, timeMs);
  }

  private void decide(List<HoldId> ids) {
    try (LogViews views = LogViews.open(directory, at -> 0)) {
      ids.forEach(
          id -> views.stage(new ViewEffect.DecisionRestored(id, DECISION, Optional.empty())));
      views.publish();
      views.checkpoint(new LogViews.Checkpoint(1, 1, 1, LogViews.AppliedEntry.NONE), true);
      assertThat(ids).allMatch(id -> views.holdsView().decision(id).isPresent());
    }
  }
}
