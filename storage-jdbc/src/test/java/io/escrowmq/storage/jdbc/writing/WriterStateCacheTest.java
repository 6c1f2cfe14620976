package io.escrowmq.storage.jdbc.writing;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.database.store.rows.QueueHeadCache;
import io.escrowmq.database.store.writing.GroupBatchEvaluator;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.StoreCounters;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies which state the cache supplies, and that its size is bounded. */
class WriterStateCacheTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Message MESSAGE = SampleMessages.message(QUEUE, "half");

  private final WriterStateCache cache = new WriterStateCache();

  @Test
  void onlyTheNewestUndecidedHoldsAreKept() {
    for (int i = 0; i <= WriterStateCache.MAX_HOLDS; i++) {
      commit(filled(hold(i)), hold(i));
    }
    assertThat(filled(release(0)).ids).isEmpty();
    assertThat(filled(release(1)).id(id(1)).held.message()).isNull();

    commit(filled(release(1)), release(1));
    assertThat(filled(release(1)).ids).isEmpty();
  }

  @Test
  void onlyTheNewestRowsOfPreconditionsAreKept() {
    for (int i = 0; i <= WriterStateCache.MAX_ROWS; i++) {
      commit(filled(require(i)), put(i));
    }
    commit(filled(put(0)), put(0));

    assertThat(filled(require(0)).rows).isEmpty();
    assertThat(filled(require(1)).rows.values())
        .singleElement()
        .satisfies(row -> {
          assertThat(row.version).isEqualTo(1);
          assertThat(row.value).isNull();
        });
  }

  @Test
  void anIdIsAssumedNewOnlyIfTheGroupCreatesItsHold() {
    commit(filled(hold(0)), hold(0));

    assertThat(
            filled(
                    hold(0),
                    hold(1),
                    new Mutation.RequireHeld(id(1)),
                    hold(2),
                    release(2),
                    release(3),
                    hold(3))
                .assumedNew)
        .containsExactly(id(1));
  }

  @Test
  void idsAreReadForAWhileAfterARepeat() {
    GroupOverlay repeat = filled(hold(0));
    repeat.ids.put(id(0), new IdState(null, new HoldStatus(HoldStatus.State.DISCARDED, -1, -1, 1)));
    commit(repeat, hold(0));

    for (int i = 1; i <= WriterStateCache.GROUPS_READ_AFTER_REPEAT; i++) {
      GroupOverlay overlay = filled(hold(i));
      assertThat(overlay.ids).isEmpty();
      commit(overlay, hold(i));
    }
    assertThat(filled(hold(100)).assumedNew).containsExactly(id(100));
  }

  private GroupOverlay filled(Mutation... mutations) {
    GroupOverlay overlay = new GroupOverlay(new StoreCounters(), new QueueHeadCache());
    overlay.readSet.add(List.of(mutations));
    cache.fill(overlay);
    return overlay;
  }

  private void commit(GroupOverlay overlay, Mutation mutation) {
    overlay
        .readSet
        .ids
        .keySet()
        .forEach(id -> overlay.ids.putIfAbsent(id, new IdState(null, HoldStatus.UNKNOWN)));
    new GroupBatchEvaluator(overlay, 1, new StoredDecisions())
        .apply(PreparedBatch.of(WriteBatch.of(mutation), Durability.DURABLE));
    cache.update(overlay);
  }

  private static HoldId id(int number) {
    return new HoldId(1, number);
  }

  private static Mutation hold(int number) {
    return new Mutation.Hold(id(number), QUEUE, MESSAGE, HoldKind.TRANSACTION, 1, Bytes.EMPTY);
  }

  private static Mutation release(int number) {
    return new Mutation.Release(id(number));
  }

  private static Mutation require(int number) {
    return new Mutation.Require("kit", Bytes.utf8("k" + number), 1);
  }

  private static Mutation put(int number) {
    return new Mutation.Put("kit", Bytes.utf8("k" + number), Bytes.utf8("value"));
  }
}
