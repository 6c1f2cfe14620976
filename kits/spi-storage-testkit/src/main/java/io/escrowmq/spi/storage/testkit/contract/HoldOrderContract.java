package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Escrow.HoldGroup;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Verifies queries for holds: by wake-up time, by id, in pages, and counts. */
public abstract class HoldOrderContract extends StorageContract {

  @Test
  void dueGivesTheOrderOfWakeUpTimeThenId() {
    holdAt(id(5), HoldKind.DELAY, 300);
    holdAt(id(2), HoldKind.DELAY, 100);
    holdAt(new HoldId(-1, 1), HoldKind.DELAY, 200);
    holdAt(new HoldId(7, 1), HoldKind.DELAY, 200);
    holdAt(id(9), HoldKind.TRANSACTION, 50);

    assertThat(due(HoldKind.DELAY, Long.MAX_VALUE))
        .containsExactly(id(2), new HoldId(7, 1), new HoldId(-1, 1), id(5));
    assertThat(due(HoldKind.TRANSACTION, Long.MAX_VALUE)).containsExactly(id(9));
    assertThat(due(HoldKind.PARKED, Long.MAX_VALUE)).isEmpty();
  }

  @Test
  void dueEndsBeforeTheTime() {
    holdAt(id(1), HoldKind.DELAY, 100);
    holdAt(id(2), HoldKind.DELAY, 101);
    holdAt(id(3), HoldKind.DELAY, Mutation.Hold.NEVER);
    assertThat(due(HoldKind.DELAY, 100)).isEmpty();
    assertThat(due(HoldKind.DELAY, 101)).containsExactly(id(1));
    assertThat(due(HoldKind.DELAY, Long.MAX_VALUE)).containsExactly(id(1), id(2));
  }

  @Test
  void holdsAreFoundByEachKeyOfTheirMessages() {
    holdWith(id(1), HoldKind.PARKED, "order-17 ann");
    holdWith(id(2), HoldKind.PARKED, "order-170");
    holdWith(id(3), HoldKind.TRANSACTION, "order-17");
    holdWith(id(4), HoldKind.PARKED, "");
    holdWith(id(5), HoldKind.PARKED, "ORDER-17 50%_!");
    holdWith(new HoldId(-1, -1), HoldKind.PARKED, "bob order-17");

    assertThat(withKey("order-17", Optional.empty(), 100))
        .isEqualTo(List.of(id(1), new HoldId(-1, -1)));
    assertThat(withKey("order-17", Optional.of(id(1)), 100)).containsExactly(new HoldId(-1, -1));
    assertThat(withKey("50%_!", Optional.empty(), 100)).containsExactly(id(5));
    assertThat(withKey("order", Optional.empty(), 100)).isEmpty();
    assertThat(withKey("%", Optional.empty(), 100)).isEmpty();
    assertThat(withKey("order-17", Optional.empty(), 2))
        .as("in pages")
        .isEqualTo(List.of(id(1), new HoldId(-1, -1)));
    apply(new Mutation.Discard(id(1)));
    assertThat(withKey("order-17", Optional.empty(), 1)).containsExactly(new HoldId(-1, -1));
  }

  private void holdWith(HoldId id, HoldKind kind, String keys) {
    apply(
        new Mutation.Hold(
            id,
            ORDERS,
            SampleMessages.indexed(ORDERS, "text", keys, ""),
            kind,
            Mutation.Hold.NEVER,
            Bytes.EMPTY));
  }

  /**
   * Returns the parked holds with the given key, examining at most {@code scanLimit} holds per call
   * to the store.
   */
  private List<HoldId> withKey(String key, Optional<HoldId> after, int scanLimit) {
    List<HoldId> found = new ArrayList<>();
    Optional<HoldId> at = after;
    do {
      Escrow.Matches matches = storage().escrow().withKey(HoldKind.PARKED, key, at, scanLimit);
      found.addAll(ids(matches.holds()));
      at = matches.next();
    } while (at.isPresent());
    return found;
  }

  @Test
  void dueComesInPages() {
    List<HoldId> expected = new ArrayList<>();
    for (int i = 0; i < 250; i++) {
      HoldId id = new HoldId(i, 0);
      holdAt(id, HoldKind.DELAY, i / 7);
      expected.add(id);
    }
    assertThat(ids(inPages(10, after -> due(HoldKind.DELAY, after, 1_000, 10))))
        .isEqualTo(expected);
  }

  @Test
  void aPageGoesOnWhenItsLastEntryIsGone() {
    for (int i = 0; i < 20; i++) {
      holdAt(new HoldId(i, 0), HoldKind.DELAY, 10L * i);
    }
    List<HoldEntry> page = due(HoldKind.DELAY, Optional.empty(), 1_000, 5);
    for (HoldEntry entry : page) {
      apply(new Mutation.Release(entry.id()));
    }
    assertThat(ids(due(HoldKind.DELAY, Optional.of(page.getLast()), 1_000, 2)))
        .containsExactly(new HoldId(5, 0), new HoldId(6, 0));
    assertThat(ids(due(HoldKind.DELAY, Optional.empty(), 1_000, 1)))
        .containsExactly(new HoldId(5, 0));
  }

  @Test
  void decidedAndRescheduledHoldsLeaveTheirPlace() {
    holdAt(id(1), HoldKind.DELAY, 100);
    holdAt(id(2), HoldKind.DELAY, 200);
    holdAt(id(3), HoldKind.DELAY, 300);
    apply(new Mutation.Reschedule(id(1), HoldKind.DELAY, 250, Bytes.EMPTY));
    assertThat(due(HoldKind.DELAY, 1_000)).containsExactly(id(2), id(1), id(3));
    apply(new Mutation.Discard(id(2)));
    apply(new Mutation.Reschedule(id(3), HoldKind.PARKED, 300, Bytes.EMPTY));
    assertThat(due(HoldKind.DELAY, 1_000)).containsExactly(id(1));
    assertThat(due(HoldKind.PARKED, 1_000)).containsExactly(id(3));
  }

  @Test
  void wakeUpTimesMayLieAnywhere() {
    holdAt(id(1), HoldKind.DELAY, 0);
    holdAt(id(2), HoldKind.DELAY, Long.MAX_VALUE - 1);
    holdAt(id(3), HoldKind.DELAY, time().nowMs());
    assertThat(due(HoldKind.DELAY, Long.MAX_VALUE)).containsExactly(id(1), id(3), id(2));
  }

  @Test
  void scanGivesAllHoldsOfAKindInIdOrderAndInPages() {
    List<HoldId> expected = LongStream.range(0, 100).mapToObj(i -> id(i * 37)).sorted().toList();
    for (int i = 0; i < 100; i++) {
      holdAt(id(i * 37L), HoldKind.TRANSACTION, i % 3 == 0 ? Mutation.Hold.NEVER : i);
    }
    holdAt(id(1), HoldKind.DELAY, 1);
    Escrow escrow = storage().escrow();
    List<HoldEntry> all =
        inPages(7, after -> escrow.scan(HoldKind.TRANSACTION, after.map(HoldEntry::id), 7));
    assertThat(ids(all)).isEqualTo(expected);
    assertThat(ids(escrow.scan(HoldKind.DELAY, Optional.empty(), 5))).containsExactly(id(1));
  }

  @Test
  void countsAreByKindAndTopic() {
    assertThat(storage().escrow().counts()).isEmpty();
    hold(id(1), ORDERS, "a");
    hold(id(2), ORDERS_1, "b");
    hold(id(3), PAYMENTS, "c");
    holdAt(id(4), HoldKind.DELAY, 5);
    hold(id(1), ORDERS, "repeated");
    assertThat(storage().escrow().counts())
        .isEqualTo(
            Map.of(
                new HoldGroup(HoldKind.TRANSACTION, "orders"), 2L,
                new HoldGroup(HoldKind.TRANSACTION, "payments"), 1L,
                new HoldGroup(HoldKind.DELAY, "orders"), 1L));
    apply(new Mutation.Release(id(3)), new Mutation.Discard(id(4)));
    apply(new Mutation.Reschedule(id(2), HoldKind.PARKED, 1, Bytes.EMPTY));
    assertThat(storage().escrow().counts())
        .isEqualTo(
            Map.of(
                new HoldGroup(HoldKind.TRANSACTION, "orders"), 1L,
                new HoldGroup(HoldKind.PARKED, "orders"), 1L));
  }

  private List<HoldId> due(HoldKind kind, long beforeMs) {
    return ids(due(kind, Optional.empty(), beforeMs, 10));
  }

  private List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit) {
    return storage().escrow().due(kind, after, beforeMs, limit);
  }

  private void holdAt(HoldId id, HoldKind kind, long wakeAtMs) {
    QueueId queue = ORDERS;
    apply(
        new Mutation.Hold(
            id, queue, SampleMessages.message(queue, "x"), kind, wakeAtMs, Bytes.EMPTY));
  }
}
