package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.transactions.AuditEvent;
import io.escrowmq.spi.protocol.transactions.TransactionContents;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.State;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.HalfOutcome;
import io.escrowmq.tx.requests.ParkReason;
import io.escrowmq.tx.requests.TxHandle;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TransactionQueryServiceTest {

  private static final QueueId OTHER_QUEUE = new QueueId("invoices", 3);

  private final Scene scene = new Scene();
  private final TransactionQueryService register = scene.coordinator().register();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void listsWhatIsOpenByGroupTopicKeyStateAndAge() {
    scene.prepared("old");
    scene.time.advance(Duration.ofMinutes(10));
    scene.prepared("young");
    scene.prepare(scene.half("shop", "s1", OTHER_QUEUE, "foreign", 0));

    assertThat(keys(query())).containsExactlyInAnyOrder("old", "young", "foreign");
    assertThat(keys(query().group("shop"))).containsExactly("foreign");
    assertThat(keys(query().topic("invoices"))).containsExactly("foreign");
    assertThat(keys(query().topic(Scene.QUEUE.topic()))).containsExactlyInAnyOrder("old", "young");
    assertThat(keys(query().key("young"))).containsExactly("young");
    assertThat(keys(query().age(Duration.ofMinutes(5)))).containsExactly("old");
    assertThat(keys(query().states(State.PARKED))).isEmpty();
    assertThat(keys(query().group("nobody"))).isEmpty();
  }

  /** With more open than a page looks at, a walk over all of them would need another page. */
  @Test
  void aKeyIsFoundWithoutLookingAtTheOthers() {
    for (int i = 0; i < TransactionQueryService.MAX_SCANNED; i++) {
      scene.prepared("other-" + i);
    }
    scene.prepared("wanted");
    scene.prepare(scene.half("shop", "s1", OTHER_QUEUE, "wanted", 0));

    TransactionDesk.Page page = register.list(query().key("wanted").build(Optional.empty()));
    assertThat(page.entries())
        .extracting(TransactionEntry::producerGroup)
        .containsExactlyInAnyOrder(Scene.GROUP, "shop");
    assertThat(page.cursor()).isEmpty();
    assertThat(register.list(query().topic("invoices").build(Optional.empty())).cursor())
        .isPresent();
  }

  @Test
  void findsATransactionOfSeveralMessagesByTheTopicOfEach() {
    JointScene joint = new JointScene(scene);
    TxHandle open = joint.opened("open");
    TxHandle decided = joint.opened("decided");
    for (TxHandle transaction : List.of(open, decided)) {
      joint.add(transaction, 0, new QueueId("orders", 1), "order");
      joint.add(transaction, 1, new QueueId("bills", 0), "bill");
    }
    joint.commit(decided, 0, 1);
    for (String topic : List.of("orders", "bills")) {
      assertThat(all(query().topic(topic)))
          .extracting(TransactionEntry::handle)
          .containsExactly(open.toString());
      assertThat(all(query().topic(topic).states(State.COMMITTED)))
          .extracting(TransactionEntry::handle)
          .containsExactly(decided.toString());
    }
    assertThat(all(query().topic("others"))).isEmpty();
  }

  @Test
  void everyKindOfKeyIsFound() {
    String longKey = "k".repeat(300);
    scene.prepared(longKey);
    scene.prepare(scene.half("shop", "s1", OTHER_QUEUE, "wanted", 0));
    scene.prepared("wanted");
    TxHandle joint = new JointScene(scene).opened("joint");
    scene.pass(Duration.ofDays(4));
    TxHandle held = scene.prepared("held");

    assertThat(keys(query().key("wanted").limit(1))).hasSize(2);
    assertThat(keys(query().key("wanted").group("shop"))).hasSize(1);
    assertThat(keys(query().key(longKey))).hasSize(1);
    assertThat(keys(query().key(HoldAttributes.shortened(longKey))))
        .as("as the register shows it")
        .hasSize(1);
    assertThat(all(query().key("joint")))
        .extracting(TransactionEntry::handle)
        .containsExactly(joint.toString());
    assertThat(all(query().key("held")))
        .extracting(TransactionEntry::handle)
        .containsExactly(held.toString());
    assertThat(keys(query().key("nobody"))).isEmpty();
  }

  @Test
  void undecidedOnesAreFoundByAnyKeyOfTheirMessages() {
    TxHandle parked = scene.preparedWithKeys("u1", "transfer-4711 ann");
    scene.pass(Duration.ofDays(4));
    TxHandle held = scene.preparedWithKeys("u2", "transfer-4711");
    TxHandle own = scene.prepared("transfer-4711");
    TxHandle decided = scene.preparedWithKeys("u3", "transfer-4711");
    scene.end(decided, Decision.COMMIT);
    scene.preparedWithKeys("u4", "transfer-47110");
    JointScene joint = new JointScene(scene);
    TxHandle several = joint.opened("batch");
    for (int sequence = 0; sequence < 3; sequence++) {
      joint.add(several, sequence, OTHER_QUEUE, sequence == 0 ? "x" : "bill", "transfer-4711");
    }

    Query query = query().key("transfer-4711");
    String[] all = {"" + parked, "" + held, "" + own, "" + several};
    assertThat(all(query)).extracting(TransactionEntry::handle).containsExactlyInAnyOrder(all);
    assertThat(all(query.limit(1)))
        .extracting(TransactionEntry::handle)
        .containsExactlyInAnyOrder(all);
    assertThat(all(query.states(State.PARKED)))
        .extracting(TransactionEntry::handle)
        .containsExactly(parked.toString());
    assertThat(all(query.topic(OTHER_QUEUE.topic())))
        .extracting(TransactionEntry::handle)
        .containsExactly(several.toString());
  }

  @Test
  void rollbacksAndManualDecisionsAreFoundByTheKeysOfTheirMessages() {
    TxHandle handle = scene.preparedWithKeys("u", "transfer-5 ann");
    scene.end(handle, "", Decision.ROLLBACK, DecisionMaker.operator("bob", "ticket 7"));
    scene.end(scene.preparedWithKeys("v", "transfer-5"), Decision.COMMIT);
    scene.end(scene.preparedWithKeys("w", "transfer-6"), Decision.ROLLBACK);

    assertThat(all(query().key("transfer-5")))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.handle()).isEqualTo(handle.toString());
          assertThat(it.decided().orElseThrow().identity()).isEqualTo("bob");
        });
    assertThat(all(query().key("ann"))).hasSize(1);
    assertThat(all(query().key("transfer-6"))).hasSize(1);
  }

  @Test
  void theMessagesOfUndecidedOnesAreRead() {
    HeldMessageReader contents = scene.coordinator().contents();
    TxHandle alone = scene.preparedWithKeys("u1", "transfer-1");
    JointScene joint = new JointScene(scene);
    TxHandle several = joint.opened("batch");
    joint.add(several, 2, OTHER_QUEUE, "second", "b");
    joint.add(several, 0, Scene.QUEUE, "first", "a");

    assertThat(contents.of(alone, 0, 10))
        .singleElement()
        .satisfies(part -> {
          assertThat(part.queue()).isEqualTo(Scene.QUEUE);
          assertThat(part.message().orElseThrow().keys()).containsExactly("transfer-1");
        });
    assertThat(contents.of(alone, 1, 10)).isEmpty();
    assertThat(contents.of(several, 0, 10))
        .extracting(part -> SampleMessages.textOf(part.message().orElseThrow()))
        .containsExactly("first", "second");
    assertThat(contents.of(several, 1, 10))
        .extracting(TransactionContents.Part::sequence)
        .containsExactly(2);
    assertThat(contents.of(several, 0, 1))
        .extracting(part -> part.message().isPresent())
        .containsExactly(true, false);
    scene.end(alone, Decision.COMMIT);
    assertThat(contents.of(alone, 0, 10)).as("decided").isEmpty();
  }

  @Test
  void listsWhatIsDecidedNewestFirst() {
    scene.end(scene.prepared("a"), Decision.COMMIT);
    scene.end(scene.prepared("b"), Decision.ROLLBACK);
    scene.end(scene.prepared("c"), Decision.COMMIT);

    assertThat(keys(query())).isEmpty();
    assertThat(keys(query().states(State.COMMITTED, State.ROLLED_BACK)))
        .containsExactly("c", "b", "a");
    assertThat(keys(query().states(State.ROLLED_BACK))).containsExactly("b");
    TransactionEntry c = all(query().key("c")).getFirst();
    assertThat(c.state()).isEqualTo(State.COMMITTED);
    assertThat(c.queue()).isEqualTo(Scene.QUEUE.toString());
    assertThat(c.decided().orElseThrow())
        .isEqualTo(
            new TransactionEntry.Decided(
                Decision.COMMIT, "PRODUCER", "sender", "", scene.time.nowMs(), 1));
  }

  @Test
  void aParkedOneSaysWhyAndComesFirst() {
    TxHandle parked = scene.prepared("parked");
    scene.pass(Duration.ofDays(4));
    scene.prepared("held");

    List<TransactionEntry> all = all(query());
    assertThat(all).extracting(TransactionEntry::key).containsExactly("parked", "held");
    assertThat(all.getFirst().open().orElseThrow().parked()).isEqualTo(ParkReason.TOO_OLD.name());
    assertThat(all.getFirst().open().orElseThrow().nextCheckAtMs()).isEqualTo(-1);
    assertThat(all.getLast().open().orElseThrow().nextCheckAtMs())
        .isEqualTo(scene.time.nowMs() + 6_000);
    assertThat(keys(query().states(State.HELD))).containsExactly("held");
    assertThat(register.find(parked).orElseThrow().events())
        .extracting(AuditEvent::event)
        .containsExactly("PARKED");
  }

  @Test
  void pagesGoOnWhereTheyEndedOverAllSources() {
    for (int i = 0; i < 30; i++) {
      TxHandle handle = scene.prepared("k" + i);
      if (i % 3 == 0) {
        scene.end(handle, i % 2 == 0 ? Decision.COMMIT : Decision.ROLLBACK);
      }
    }
    Query everything = query().states(State.values());
    for (int limit : new int[] {1, 3, 7, 100}) {
      assertThat(keys(everything.limit(limit))).hasSize(30).doesNotHaveDuplicates();
    }
    assertThat(register.list(everything.limit(7).build(Optional.empty())).entries()).hasSize(7);
    assertThatThrownBy(() -> register.list(everything.build(Optional.of("nonsense"))))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aTransactionIsShownWithItsHistory() {
    TxHandle handle = scene.prepared("k");
    assertThat(register.find(handle).orElseThrow().entry().state()).isEqualTo(State.HELD);
    scene.end(handle, Decision.ROLLBACK);
    scene.time.advance(Duration.ofSeconds(1));
    scene.end(handle, Decision.COMMIT);

    TransactionDesk.Details shown = register.find(handle).orElseThrow();
    assertThat(shown.entry().state()).isEqualTo(State.ROLLED_BACK);
    assertThat(shown.events()).extracting(AuditEvent::event).containsExactly("CONFLICT", "DECIDED");
    assertThat(shown.events().getFirst().more()).containsEntry("requested", "COMMIT");
    assertThat(shown.complete()).isTrue();
    assertThat(register.find(new TxHandle(1, 2))).isEmpty();
  }

  @Test
  void theDecisionIsFoundBehindAnyNumberOfConflicts() {
    TxHandle plain = scene.prepared("plain");
    long later = scene.time.nowMs() + 60_000;
    TxHandle delayed =
        ((HalfOutcome.Prepared)
                scene.prepare(scene.half(Scene.GROUP, "sender", Scene.QUEUE, "delayed", later)))
            .handle();
    for (TxHandle handle : List.of(plain, delayed)) {
      scene.end(handle, Decision.COMMIT);
      scene.time.advance(Duration.ofSeconds(1));
    }
    for (int i = 0; i < 1_500; i++) {
      scene.end(plain, "wrong", Decision.ROLLBACK, DecisionMaker.member("repeater", "", false));
      scene.end(delayed, "wrong", Decision.ROLLBACK, DecisionMaker.member("repeater", "", false));
    }
    assertDecided(plain, "plain");
    assertDecided(delayed, "delayed");
    // Released at its time, not when it was decided.
    scene.time.advance(Duration.ofSeconds(60));
    assertThat(scene.releaseDueDelays()).hasSize(1);
    assertDecided(delayed, "delayed");
  }

  private void assertDecided(TxHandle handle, String key) {
    TransactionDesk.Details shown = register.find(handle).orElseThrow();
    assertThat(shown.entry().producerGroup()).isEqualTo(Scene.GROUP);
    assertThat(shown.entry().key()).isEqualTo(key);
    assertThat(shown.entry().decided().orElseThrow().identity()).isEqualTo("sender");
    assertThat(shown.complete()).isFalse();
    assertThat(shown.events()).hasSizeBetween(100, 300);
    assertThat(shown.events().getFirst().event()).isEqualTo("CONFLICT");
    assertThat(shown.events().getLast().event()).isEqualTo("DECIDED");
  }

  @Test
  void aCommittedDelayedMessageIsCommittedAndNotOpen() {
    long later = scene.time.nowMs() + 60_000;
    TxHandle handle =
        ((HalfOutcome.Prepared)
                scene.prepare(scene.half(Scene.GROUP, "sender", Scene.QUEUE, "late", later)))
            .handle();
    scene.end(handle, Decision.COMMIT);

    assertThat(keys(query())).isEmpty();
    TransactionEntry entry = register.find(handle).orElseThrow().entry();
    assertThat(entry.state()).isEqualTo(State.COMMITTED);
    assertThat(entry.deliverAtMs()).isEqualTo(later);
    assertThat(entry.decided().orElseThrow().queueOffset()).isEqualTo(-1);
  }

  @Test
  void aRecalledMessageStaysCommittedAfterItsAuditRecordIsDeleted() {
    long later = scene.time.nowMs() + 60_000;
    TxHandle recalled =
        ((HalfOutcome.Prepared)
                scene.prepare(scene.half(Scene.GROUP, "sender", Scene.QUEUE, "late", later)))
            .handle();
    TxHandle rolledBack = scene.prepared("rolled-back");
    scene.end(recalled, Decision.COMMIT);
    scene.end(rolledBack, Decision.ROLLBACK);
    Scene.await(scene.storage().write(WriteBatch.of(new Mutation.Discard(recalled.holdId()))));
    long end = scene.storage().log().bounds(AuditTrail.QUEUE).max();
    Scene.await(scene.storage().write(WriteBatch.of(new Mutation.Trim(AuditTrail.QUEUE, end))));

    TransactionDesk.Details shown = register.find(recalled).orElseThrow();
    assertThat(shown.events()).isEmpty();
    assertThat(shown.entry().state()).isEqualTo(State.COMMITTED);
    assertThat(shown.entry().decided().orElseThrow().decision()).isEqualTo(Decision.COMMIT);
    assertThat(register.find(rolledBack).orElseThrow().entry().state())
        .isEqualTo(State.ROLLED_BACK);
  }

  @Test
  void theExportHasEveryDecisionOfATimeOnceInOrder() {
    decideMany("before", 5);
    scene.time.advance(Duration.ofHours(1));
    long fromMs = scene.time.nowMs();
    decideMany("in", 20);
    scene.time.advance(Duration.ofHours(1));
    long toMs = scene.time.nowMs();
    decideMany("after", 5);

    List<String> keys = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      TransactionDesk.Trail page =
          register.events(
              new TransactionDesk.TrailQuery(Set.of("DECIDED"), fromMs, toMs, false, 7, cursor));
      assertThat(page.complete()).isTrue();
      page.events().forEach(record -> keys.add(record.key()));
      cursor = page.cursor();
    } while (cursor.isPresent());

    assertThat(keys).hasSize(20).allMatch(key -> key.startsWith("in-")).isSorted();
  }

  @Test
  void conflictsAreListedNewestFirst() {
    for (int i = 0; i < 5; i++) {
      TxHandle handle = scene.prepared("k" + i);
      scene.end(handle, Decision.COMMIT);
      scene.end(handle, Decision.ROLLBACK);
    }
    TransactionDesk.Trail conflicts =
        register.events(
            new TransactionDesk.TrailQuery(
                Set.of("CONFLICT"), 0, Long.MAX_VALUE, true, 3, Optional.empty()));
    assertThat(conflicts.events()).hasSize(3).allMatch(it -> it.event().equals("CONFLICT"));
    assertThat(conflicts.events().getFirst().auditOffset())
        .isGreaterThan(conflicts.events().getLast().auditOffset());
    TransactionDesk.Trail rest =
        register.events(
            new TransactionDesk.TrailQuery(
                Set.of("CONFLICT"), 0, Long.MAX_VALUE, true, 3, conflicts.cursor()));
    assertThat(rest.events()).hasSize(2);
    assertThat(rest.cursor()).isEmpty();
  }

  private void decideMany(String prefix, int count) {
    for (int i = 0; i < count; i++) {
      TxHandle handle = scene.prepared(prefix + "-" + (10 + i));
      scene.end(handle, i % 2 == 0 ? Decision.COMMIT : Decision.ROLLBACK);
      scene.end(handle, Decision.COMMIT);
    }
  }

  private List<String> keys(Query query) {
    return all(query).stream().map(TransactionEntry::key).toList();
  }

  private List<TransactionEntry> all(Query query) {
    List<TransactionEntry> all = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      TransactionDesk.Page page = register.list(query.build(cursor));
      assertThat(page.entries()).hasSizeLessThanOrEqualTo(query.limit);
      all.addAll(page.entries());
      cursor = page.cursor();
    } while (cursor.isPresent());
    assertThat(all.stream().map(TransactionEntry::handle).collect(Collectors.toSet()))
        .hasSameSizeAs(all);
    return all;
  }

  private static Query query() {
    return new Query(
        Set.of(), Optional.empty(), Optional.empty(), Optional.empty(), Duration.ZERO, 100);
  }

  private record Query(
      Set<State> states,
      Optional<String> group,
      Optional<String> topic,
      Optional<String> key,
      Duration age,
      int limit) {

    Query states(State... wanted) {
      return new Query(Set.of(wanted), group, topic, key, age, limit);
    }

    Query group(String wanted) {
      return new Query(states, Optional.of(wanted), topic, key, age, limit);
    }

    Query topic(String wanted) {
      return new Query(states, group, Optional.of(wanted), key, age, limit);
    }

    Query key(String wanted) {
      return new Query(states, group, topic, Optional.of(wanted), age, limit);
    }

    Query age(Duration atLeast) {
      return new Query(states, group, topic, key, atLeast, limit);
    }

    Query limit(int most) {
      return new Query(states, group, topic, key, age, most);
    }

    TransactionDesk.Query build(Optional<String> cursor) {
      return new TransactionDesk.Query(states, group, topic, key, age.toMillis(), limit, cursor);
    }
  }
}
