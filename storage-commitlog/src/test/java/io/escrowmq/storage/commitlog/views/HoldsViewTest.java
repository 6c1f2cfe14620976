package io.escrowmq.storage.commitlog.views;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Readers find a hold whose kind changes, as when an operator rearms a parked transaction. */
class HoldsViewTest {

  private static final HoldId DELAYED = new HoldId(1, 1);
  private static final HoldId PARKED = new HoldId(2, 2);

  @TempDir Path directory;

  @Test
  void aHoldThatChangesItsKindDuringTheScanIsFound() {
    try (LogViews views = openWithHolds()) {
      List<HoldId> found = new ArrayList<>();
      views
          .expiry()
          .heldBefore(
              Long.MAX_VALUE,
              (id, _) -> {
                if (found.isEmpty()) {
                  changeKind(views, HoldKind.PARKED, HoldKind.TRANSACTION);
                }
                found.add(id);
              });
      assertThat(found).containsExactlyInAnyOrder(DELAYED, PARKED);
    }
  }

  @Test
  void aStoredHoldThatChangesItsKindDuringALookupIsFound() {
    assertHoldsDuringChanges(holds -> holds.find(PARKED).isPresent());
  }

  @Test
  void aHoldThatChangesItsKindIsCountedOnce() {
    assertHoldsDuringChanges(
        holds -> holds.counts().values().stream().mapToLong(it -> it).sum() == 2);
  }

  private void assertHoldsDuringChanges(Predicate<HoldsView> correct) {
    try (LogViews views = openWithHolds()) {
      views.checkpoint(new LogViews.Checkpoint(1, 16, 1, LogViews.AppliedEntry.NONE), true);
      CompletableFuture<Void> changes =
          CompletableFuture.runAsync(() -> {
            for (int i = 0; i < 5_000; i++) {
              changeKind(views, HoldKind.PARKED, HoldKind.TRANSACTION);
              changeKind(views, HoldKind.TRANSACTION, HoldKind.PARKED);
            }
          });
      int misses = 0;
      do {
        misses += correct.test(views.holdsView()) ? 0 : 1;
      } while (!changes.isDone());
      changes.join();
      assertThat(misses).isZero();
    }
  }

  private static void changeKind(LogViews views, HoldKind from, HoldKind to) {
    views.stage(new ViewEffect.HoldChanged(PARKED, hold(PARKED, from), hold(PARKED, to)));
    views.publish();
  }

  private LogViews openWithHolds() {
    LogViews views = LogViews.open(directory, _ -> 0);
    views.store().setUsableBytes(1L << 40);
    views.stage(new ViewEffect.Held(DELAYED, hold(DELAYED, HoldKind.DELAY), Optional.empty()));
    views.stage(new ViewEffect.Held(PARKED, hold(PARKED, HoldKind.PARKED), Optional.empty()));
    views.publish();
    return views;
  }

  private static HoldRow hold(HoldId id, HoldKind kind) {
    HoldEntry entry = new HoldEntry(id, new QueueId("payments", 0), kind, 1, 1, Bytes.EMPTY);
    return new HoldRow(entry, new BodyRef(8, 0, 1), IndexKeys.NONE);
  }
}
