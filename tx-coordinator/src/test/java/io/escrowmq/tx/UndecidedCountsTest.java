package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.UndecidedCount;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.HalfOutcome;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Every producer group is counted and listed, whatever the backlog of the others. */
final class UndecidedCountsTest {

  private static final DecisionMaker ANN = DecisionMaker.operator("ann", "ticket 7");

  @AutoClose private final Scene scene = new Scene();
  private int keys;

  private TxHandle open(String group) {
    return open(group, "sender");
  }

  private TxHandle open(String group, String sender) {
    var half = scene.half(group, sender, Scene.QUEUE, "k" + keys++, 0);
    return ((HalfOutcome.Prepared) scene.prepare(half)).handle();
  }

  private Map<String, UndecidedCount> counts(State state) {
    return scene.coordinator().register().counts(state).stream()
        .collect(Collectors.toMap(UndecidedCount::producerGroup, it -> it));
  }

  private TransactionDesk.Page page(Optional<String> group, Optional<String> cursor) {
    return scene
        .coordinator()
        .register()
        .list(
            new TransactionDesk.Query(
                Set.of(), group, Optional.empty(), Optional.empty(), 0, 300, cursor));
  }

  private List<TransactionEntry> listed(Optional<String> group) {
    List<TransactionEntry> all = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      TransactionDesk.Page page = page(group, cursor);
      all.addAll(page.entries());
      cursor = page.cursor();
    } while (cursor.isPresent());
    return all;
  }

  @Test
  void aBacklogHidesNoOtherGroup() {
    int backlog = TransactionQueryService.MAX_SCANNED + 5_000;
    for (int i = 0; i < backlog; i++) {
      open("batch");
    }
    scene.time.advance(Duration.ofSeconds(5));
    long openedMs = scene.time.nowMs();
    List<String> others = List.of("a", "b", "c", "d", "e", "f", "g", "h");
    others.forEach(this::open);
    scene.restart();
    scene.time.advance(Duration.ofMinutes(1));

    for (String group : others) {
      TransactionDesk.Page first = page(Optional.of(group), Optional.empty());
      assertThat(first.entries()).hasSize(1);
      assertThat(first.cursor()).isEmpty();
      assertThat(counts(State.HELD).get(group))
          .isEqualTo(new UndecidedCount(group, Scene.QUEUE.topic(), 1, 1, 0, openedMs));
    }
    assertThat(counts(State.HELD).get("batch").overdue()).isEqualTo(backlog);
    assertThat(scene.figure("transactions-oldest-open-ms")).isEqualTo(65_000);
  }

  @Test
  void countsAndListsFollowEveryChange() {
    Random random = new Random(1);
    List<TxHandle> undecided = new ArrayList<>();
    for (int round = 0; round < 12; round++) {
      for (int i = 0; i < (round == 0 ? 1_500 : round == 5 ? 900 : 3); i++) {
        undecided.add(open(random.nextInt(100) == 0 ? "rare" : "common"));
      }
      scene.end(open("brief"), "", Decision.COMMIT, ANN);
      scene.end(undecided.remove(random.nextInt(undecided.size())), "", Decision.ROLLBACK, ANN);
      Scene.await(scene.coordinator().rearm(undecided.get(random.nextInt(1_000)), ANN));
      scene.time.advance(round == 3 ? Duration.ofDays(30) : Duration.ofSeconds(3));
      scene.runDue();

      List<TransactionEntry> all = listed(Optional.empty());
      assertThat(all).hasSameSizeAs(undecided);
      for (String group : List.of("rare", "common", "brief")) {
        List<TransactionEntry> own =
            all.stream().filter(it -> it.producerGroup().equals(group)).toList();
        for (State state : List.of(State.HELD, State.PARKED)) {
          assertThat(
                  Optional.ofNullable(counts(state).get(group))
                      .map(UndecidedCount::count)
                      .orElse(0L))
              .isEqualTo(own.stream().filter(it -> it.state() == state).count());
        }
        assertThat(listed(Optional.of(group))).isEqualTo(own);
      }
    }
    assertThat(counts(State.PARKED).get("common").count()).isGreaterThan(1_000);
  }

  @Test
  void aChangeThatWasNotReportedIsFoundByTheStoresCount() {
    for (int i = 0; i < 600; i++) {
      open("batch");
    }
    scene.time.advance(Duration.ofMinutes(1));
    assertThat(counts(State.HELD)).containsOnlyKeys("batch");

    Scene.await(scene.another().prepare(scene.half("late", "sender", Scene.QUEUE, "late", 0)));

    assertThat(counts(State.HELD)).containsOnlyKeys("batch", "late");
  }

  @Test
  void aTransactionWithoutAGroupIsOrphanedOnceItsCheckBackIsOverdue() {
    open("t", "(no group) a");
    open("HTTP_t", "http@a");
    open("shop", "http@a");
    assertThat(counts(State.HELD).values()).allMatch(it -> it.overdue() + it.orphaned() == 0);

    scene.time.advance(Duration.ofMinutes(1));

    assertThat(counts(State.HELD).values())
        .filteredOn(it -> it.orphaned() == 1)
        .extracting(UndecidedCount::producerGroup)
        .containsExactlyInAnyOrder("t", "HTTP_t");
  }

  @Test
  void aTransactionWithoutAGroupIsOrphanedAfterItsFirstCheckBack() {
    scene.producers.join("t", "other");
    TxHandle handle = open("t", "(no group) a");
    for (int attempts = 1; attempts <= 2; attempts++) {
      scene.pass(Duration.ofMillis(scene.hold(handle).wakeAtMs() - scene.time.nowMs()));
      assertThat(counts(State.HELD).get("t").orphaned()).isEqualTo(attempts - 1);
    }
  }
}
