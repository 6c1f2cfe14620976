package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.JointServices.Added;
import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.JointServices.Opened;
import io.escrowmq.spi.protocol.JointServices.Placed;
import io.escrowmq.spi.protocol.JointServices.View;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.tx.audit.AuditTrail;
import io.escrowmq.tx.requests.CheckChannel;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.MultiMessageEntry;
import io.escrowmq.tx.requests.TransactionEvent;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** The rules of {@code docs/reference/transactions.md} for several messages, on every engine. */
@ParameterizedClass
@MethodSource("io.escrowmq.tx.RestartableStore#engines")
final class MultiMessageCoordinatorIT {

  private static final QueueId DEBITS = new QueueId("debits", 0);
  private static final QueueId CREDITS = new QueueId("credits", 3);

  private final JointScene joint;
  private final Scene scene;
  private final boolean quick;

  MultiMessageCoordinatorIT(String engine) {
    scene = new Scene(CheckPolicy.DEFAULT, Sabotage.NONE, engine);
    joint = new JointScene(scene);
    quick = engine.equals("memory") || engine.equals("commitlog");
  }

  @AfterEach
  void close() {
    joint.close();
  }

  @Test
  void i1_i6_i7_nothingIsVisibleBeforeAndEverythingAtOnceAfter() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    joint.add(transaction, 1, CREDITS, "second");
    joint.add(transaction, 2, DEBITS, "third");
    assertThat(joint.visible(DEBITS)).isEmpty();
    assertThat(joint.visible(CREDITS)).isEmpty();

    assertThat(joint.commit(transaction, 0, 1, 2))
        .isEqualTo(decided(Decision.COMMIT, placed(0, 0), placed(1, 0), placed(2, 1)));
    assertThat(joint.visible(DEBITS)).containsExactly("first", "third");
    assertThat(joint.visible(CREDITS)).containsExactly("second");
    assertNothingIsLeft();
  }

  @Test
  void t7_aRollbackDropsEverything() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    joint.add(transaction, 1, CREDITS, "second");

    assertThat(joint.rollback(transaction)).isEqualTo(decided(Decision.ROLLBACK));

    assertThat(joint.visible(DEBITS)).isEmpty();
    assertThat(joint.visible(CREDITS)).isEmpty();
    assertNothingIsLeft();
  }

  @Test
  void t4_repeatedRequestsFindThemselves() {
    TxHandle transaction = joint.opened("order-1");
    assertThat(joint.open(Scene.GROUP, "order-1"))
        .isEqualTo(new Opened(transaction.toString(), true));
    assertThat(joint.add(transaction, 0, DEBITS, "first"))
        .isEqualTo(new Added(DEBITS.queue(), false));
    // The server or the client may have chosen another queue of the topic for the repetition.
    assertThat(joint.add(transaction, 0, new QueueId("debits", 7), "first"))
        .isEqualTo(new Added(DEBITS.queue(), true));
    assertThat(joint.add(transaction, 0, DEBITS, "another"))
        .isEqualTo(MultiMessageErrors.numberTaken(transaction.toString(), 0).getMessage());

    Ended.Decided first = (Ended.Decided) joint.commit(transaction, 0);
    Ended.Decided again = (Ended.Decided) joint.commit(transaction, 0);

    assertThat(again.repeated()).isTrue();
    assertThat(again.messages()).isEqualTo(first.messages());
    assertThat(joint.visible(DEBITS)).containsExactly("first");
  }

  @Test
  void t6_aCommitWithAMissingHoldIsIncompleteAndChangesNothing() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");

    assertThat(joint.commit(transaction, 0, 1, 5)).isEqualTo(new Ended.Incomplete(List.of(1, 5)));
    assertThat(joint.visible(DEBITS)).isEmpty();

    joint.add(transaction, 1, DEBITS, "second");
    joint.add(transaction, 5, DEBITS, "third");
    assertThat(joint.commit(transaction, 0, 1, 5)).isInstanceOf(Ended.Decided.class);
    assertThat(joint.visible(DEBITS)).containsExactly("first", "second", "third");
  }

  @Test
  void t5_whatACommitDoesNotNameIsDropped() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    joint.add(transaction, 1, DEBITS, "given up");

    joint.commit(transaction, 0);

    assertThat(joint.visible(DEBITS)).containsExactly("first");
    assertNothingIsLeft();
    assertThat(joint.commit(transaction, 0, 1))
        .as("a repetition that names more was not obeyed, and says so")
        .isEqualTo(new Ended.OtherMessages(List.of(0)));
  }

  @Test
  void t8_aCommitOfOtherMessagesIsNoRepetition() {
    TxHandle transaction = joint.opened("order-1");
    IntStream.of(0, 2, 7).forEach(i -> joint.add(transaction, i, DEBITS, "m" + i));
    joint.add(transaction, 4, DEBITS, "given up");
    long laterMs = scene.time.nowMs() + 60_000;
    MultiMessageEntry later =
        JointScene.message(Scene.GROUP, transaction, 9, DEBITS, "m9", laterMs);
    Scene.await(joint.joint().add(later));
    Ended.Decided first = (Ended.Decided) joint.commit(transaction, 0, 2, 7, 9);
    Ended others = new Ended.OtherMessages(List.of(0, 2, 7, 9));

    assertThat(joint.commit(transaction, 0)).as("a part").isEqualTo(others);
    assertThat(joint.commit(transaction)).as("none").isEqualTo(others);
    assertThat(joint.commit(transaction, 0, 2, 4, 7, 9)).as("more").isEqualTo(others);
    assertThat(joint.commit(transaction, 0, 2, 4, 9)).as("as many").isEqualTo(others);
    assertThat(scene.audits("CONFLICT")).hasSize(4);
    assertThat(scene.figure("transactions-conflicts-total")).isEqualTo(4);
    scene.restart();
    assertThat(joint.commit(transaction, 0, 2, 7, 9))
        .isEqualTo(new Ended.Decided(first.decision(), true, first.messages()));
    assertThat(joint.end(transaction, Decision.COMMIT, Optional.empty()))
        .as("whatever was committed")
        .isEqualTo(new Ended.Decided(first.decision(), true, List.of()));
    assertThat(joint.visible(DEBITS)).containsExactly("m0", "m2", "m7");
  }

  @Test
  void t8_theNamesOfACommitAreKnownWithoutItsAuditRecord() {
    TxHandle transaction = joint.opened("order-1");
    IntStream.of(1, 5).forEach(i -> joint.add(transaction, i, DEBITS, "m" + i));
    joint.commit(transaction, 1, 5);
    long end = scene.storage().log().bounds(AuditTrail.QUEUE).max();
    Scene.await(scene.storage().write(WriteBatch.of(new Mutation.Trim(AuditTrail.QUEUE, end))));
    assertThat(scene.audits("DECIDED")).isEmpty();

    assertThat(joint.commit(transaction, 1)).isEqualTo(new Ended.OtherMessages(List.of(1, 5)));
    assertThat(((Ended.Decided) joint.commit(transaction, 1, 5)).repeated()).isTrue();
  }

  @Test
  void t8_aCommitIsRepeatedThoughOneOfItsMessagesWasRecalled() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "now");
    long laterMs = scene.time.nowMs() + 60_000;
    MultiMessageEntry later =
        JointScene.message(Scene.GROUP, transaction, 1, DEBITS, "later", laterMs);
    Scene.await(joint.joint().add(later));
    Ended.Decided first = (Ended.Decided) joint.commit(transaction, 0, 1);
    scene
        .storage()
        .escrow()
        .due(HoldKind.DELAY, Optional.empty(), Long.MAX_VALUE, 10)
        .forEach(entry ->
            Scene.await(scene.storage().write(WriteBatch.of(new Mutation.Discard(entry.id())))));

    assertThat(joint.commit(transaction, 0, 1))
        .isEqualTo(new Ended.Decided(first.decision(), true, List.of(placed(0, 0), placed(1, -1))));
  }

  @Test
  void t8_aDifferentDecisionIsAConflict() {
    TxHandle committed = joint.opened("c");
    joint.add(committed, 0, DEBITS, "first");
    joint.commit(committed, 0);
    TxHandle rolledBack = joint.opened("r");
    joint.add(rolledBack, 0, DEBITS, "second");
    joint.rollback(rolledBack);

    assertThat(joint.rollback(committed)).isEqualTo(conflict(Decision.COMMIT));
    assertThat(joint.commit(rolledBack, 0)).isEqualTo(conflict(Decision.ROLLBACK));
    assertThat(joint.visible(DEBITS)).containsExactly("first");
    assertThat(scene.audits("CONFLICT")).hasSize(2);
  }

  @Test
  void t4_afterTheDecisionNothingIsAddedOrOpened() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    joint.commit(transaction, 0);

    String refusal =
        MultiMessageErrors.decided(transaction.toString(), Decision.COMMIT).getMessage();
    assertThat(joint.add(transaction, 1, DEBITS, "late")).isEqualTo(refusal);
    assertThat(joint.open(Scene.GROUP, "order-1"))
        .isEqualTo(MultiMessageErrors.decided("order-1", Decision.COMMIT).getMessage());
    scene.restart();
    assertThat(joint.add(transaction, 0, DEBITS, "first")).isEqualTo(refusal);
    assertThat(joint.visible(DEBITS)).containsExactly("first");
    assertNothingIsLeft();
  }

  @Test
  void t9_unknownTransactionsAndOtherGroups() {
    TxHandle unknown = new TxHandle(1, 2);
    assertThat(joint.add(unknown, 0, DEBITS, "x")).isEqualTo(notFound(unknown));
    assertThat(commitAs(Scene.GROUP, unknown)).isEqualTo(notFound(unknown));
    TxHandle single = scene.prepared("single");
    assertThat(joint.add(single, 0, DEBITS, "x")).isEqualTo(notFound(single));
    assertThat(commitAs(Scene.GROUP, single)).isEqualTo(notFound(single));
    TxHandle transaction = joint.opened("order-1");
    assertThat(joint.opened("order-2")).isNotEqualTo(transaction);
    assertThat(((Opened) joint.open("shop", "order-1")).transactionId())
        .as("another group's key is another transaction")
        .isNotEqualTo(transaction.toString());
    MultiMessageEntry foreign = JointScene.message("shop", transaction, 0, DEBITS, "x", 0);
    String refusal = MultiMessageErrors.wrongGroup(transaction.toString(), "shop").getMessage();
    assertThat(JointScene.answer(joint.joint().add(foreign))).isEqualTo(refusal);
    assertThat(commitAs("shop", transaction)).isEqualTo(refusal);
  }

  private Object commitAs(String group, TxHandle transaction) {
    return JointScene.answer(
        joint
            .joint()
            .end(JointScene.request(transaction, group, Decision.COMMIT, Optional.empty())));
  }

  private static String notFound(TxHandle transaction) {
    return MultiMessageErrors.notFound(transaction.toString()).getMessage() + "";
  }

  @Test
  void i4_i5_whatWasAcknowledgedSurvivesARestart() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    scene.restart();
    joint.add(transaction, 1, CREDITS, "second");
    scene.restart();
    assertThat(joint.commit(transaction, 0, 1)).isInstanceOf(Ended.Decided.class);
    scene.restart();

    assertThat(((Ended.Decided) joint.commit(transaction, 0, 1)).repeated()).isTrue();
    assertThat(joint.visible(DEBITS)).containsExactly("first");
    assertThat(joint.visible(CREDITS)).containsExactly("second");
  }

  @Test
  void t10_oneQuestionPerTransactionAndItsAnswerIsAboutAllOfIt() {
    scene.producers.join(Scene.GROUP, "sender");
    TxHandle transaction = joint.opened("order-1");
    IntStream.range(0, 5).forEach(i -> joint.add(transaction, i, DEBITS, "m" + i));

    scene.pass(Duration.ofSeconds(7));

    assertThat(scene.producers.delivered()).hasSize(1);
    CheckChannel.CheckRequest checkRequest = scene.producers.delivered().getFirst().question();
    assertThat(checkRequest.handle()).isEqualTo(transaction);
    assertThat(checkRequest.message().uniqueKey()).contains("order-1");
    assertThat(
            scene.end(
                transaction,
                Scene.GROUP,
                Decision.COMMIT,
                DecisionMaker.member("sender", "", true)))
        .isEqualTo(Scene.decided(Decision.COMMIT));
    assertThat(joint.visible(DEBITS)).containsExactly("m0", "m1", "m2", "m3", "m4");
    assertThat(
            scene.end(
                transaction,
                Scene.GROUP,
                Decision.ROLLBACK,
                DecisionMaker.member("sender", "", true)))
        .isEqualTo(Scene.conflict(Decision.COMMIT));
    assertNothingIsLeft();
  }

  @Test
  void t13_t14_itIsParkedAndRearmedAsOne() {
    scene.producers.join(Scene.GROUP, "sender");
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    IntStream.range(0, 20).forEach(_ -> scene.pass(Duration.ofSeconds(31)));

    assertThat(view(transaction).state()).isEqualTo("PARKED");
    assertThat(scene.figure("transactions-parked")).isEqualTo(1);
    assertThat(scene.audits("PARKED")).hasSize(1);
    assertThat(
            Scene.await(
                scene.coordinator().rearm(transaction, DecisionMaker.operator("bob", "again"))))
        .isTrue();
    assertThat(view(transaction).state()).isEqualTo("OPEN");
    assertThat(
            scene.end(
                transaction,
                "",
                Decision.ROLLBACK,
                DecisionMaker.operator("bob", "ledger says no")))
        .isEqualTo(Scene.decided(Decision.ROLLBACK));
    assertNothingIsLeft();
  }

  @Test
  void i14_oneAuditRecordWithAllHolds() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "first");
    joint.add(transaction, 1, CREDITS, "second");
    joint.commit(transaction, 1);
    joint.commit(transaction, 1);

    assertThat(scene.audits("DECIDED"))
        .singleElement()
        .asString()
        .contains("\"key\":\"order-1\"")
        .contains(
            "\"holds\":[{\"sequence\":0,\"queue\":\"debits-0\",\"deliverAt\":0,\"decision\":\"ROLLBACK\",\"id\":\"k-first\"},"
                + "{\"sequence\":1,\"queue\":\"credits-3\",\"deliverAt\":0,\"decision\":\"COMMIT\"}]");
  }

  @Test
  void t5_aMemberWithADeliveryTimeWaitsForIt() {
    TxHandle transaction = joint.opened("order-1");
    joint.add(transaction, 0, DEBITS, "now");
    long laterMs = scene.time.nowMs() + 60_000;
    Scene.await(
        joint
            .joint()
            .add(JointScene.message(Scene.GROUP, transaction, 1, DEBITS, "later", laterMs)));

    assertThat(joint.commit(transaction, 0, 1))
        .isEqualTo(decided(Decision.COMMIT, placed(0, 0), new Placed(1, -1, laterMs)));
    assertThat(scene.events).anyMatch(TransactionEvent.Scheduled.class::isInstance);
    assertThat(joint.visible(DEBITS)).containsExactly("now");
    assertThat(scene.storage().escrow().counts().keySet())
        .extracting(group -> group.kind())
        .containsExactly(HoldKind.DELAY);
    assertThat(((Ended.Decided) joint.commit(transaction, 0, 1)).messages())
        .contains(new Placed(1, -1, laterMs));

    scene.time.advance(Duration.ofMinutes(2));
    scene.releaseDueDelays();

    assertThat(joint.visible(DEBITS)).containsExactly("now", "later");
  }

  @Test
  void i3_deciderAndAdditionOnTwoServersAtOnce() {
    Random random = new Random(7);
    for (int round = 0; round < (quick ? 40 : 8); round++) {
      TxHandle transaction = joint.opened("race-" + round);
      String first = "first-" + round;
      joint.add(transaction, 0, DEBITS, first);
      MultiMessageCoordinator other = scene.another().multiMessage();
      scene.gate().shut();
      CompletableFuture<Added> add =
          other
              .add(JointScene.message(Scene.GROUP, transaction, 1, DEBITS, "extra-" + round, 0))
              .toCompletableFuture();
      Decision wanted = random.nextBoolean() ? Decision.COMMIT : Decision.ROLLBACK;
      CompletableFuture<Ended> end =
          joint
              .joint()
              .end(JointScene.request(transaction, Scene.GROUP, wanted, Optional.empty()))
              .toCompletableFuture();
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(1))
          .until(() -> scene.gate().waiting() == 2);
      scene.gate().open(random);

      assertThat(Scene.await(end)).isInstanceOf(Ended.Decided.class);
      boolean added = JointScene.answer(add) instanceof Added;
      boolean committed = wanted == Decision.COMMIT;
      assertThat(joint.visible(DEBITS).contains(first)).isEqualTo(committed);
      assertThat(joint.visible(DEBITS).contains("extra-" + round))
          .as("an addition is in the decision, or refused")
          .isEqualTo(committed && added);
      assertNothingIsLeft();
    }
  }

  @Test
  void i16_anOpenTransactionDelaysNobody() {
    TxHandle open = joint.opened("slow");
    joint.add(open, 0, DEBITS, "undecided");
    for (int i = 0; i < 20; i++) {
      TxHandle other = joint.opened("quick-" + i);
      joint.add(other, 0, DEBITS, "quick " + i);
      joint.commit(other, 0);
      assertThat(joint.visible(DEBITS)).hasSize(i + 1).last().isEqualTo("quick " + i);
    }
  }

  @Test
  void manyMessagesAddedAtOnceAreDecidedInOneBatch() {
    TxHandle transaction = joint.opened("big");
    int count = quick ? JointServices.MAX_MESSAGES : 100;
    List<CompletableFuture<Added>> adds = new ArrayList<>();
    for (int i = count - 1; i >= 0; i--) {
      adds.add(
          joint
              .joint()
              .add(JointScene.message(Scene.GROUP, transaction, i, DEBITS, "m" + i, 0))
              .toCompletableFuture());
    }
    assertThat(adds).noneMatch(add -> Scene.await(add).repeated());
    assertThatIllegalArgumentException()
        .isThrownBy(() ->
            JointScene.message(
                Scene.GROUP, transaction, JointServices.MAX_MESSAGES, DEBITS, "one more", 0));

    Ended.Decided decided =
        (Ended.Decided) joint.end(transaction, Decision.COMMIT, Optional.empty());

    assertThat(decided.messages()).hasSize(count);
    assertThat(joint.visible(DEBITS))
        .as("in the order of their numbers")
        .containsExactlyElementsOf(IntStream.range(0, count).mapToObj(i -> "m" + i).toList());
    assertNothingIsLeft();
  }

  @Test
  void anEmptyTransactionCanBeDecided() {
    TxHandle transaction = joint.opened("empty");
    assertThat(view(transaction)).isEqualTo(new View("OPEN", List.of()));
    assertThat(joint.commit(transaction)).isInstanceOf(Ended.Decided.class);
    assertThat(view(transaction).state()).isEqualTo("COMMITTED");
    TxHandle unknown = new TxHandle(3, 4);
    assertThat(JointScene.answer(joint.joint().view(unknown.toString(), Scene.GROUP)))
        .isEqualTo(notFound(unknown));
  }

  @Test
  void keysAreChecked() {
    for (String bad : List.of("", "k".repeat(256), "a\u0001b")) {
      assertThatThrownBy(() -> joint.open(Scene.GROUP, bad))
          .isInstanceOf(BrokerException.class)
          .hasMessageStartingWith("a transaction key must ");
    }
    assertThat(joint.opened("ü".repeat(127))).isNotNull();
  }

  private View view(TxHandle transaction) {
    return Scene.await(joint.joint().view(transaction.toString(), Scene.GROUP));
  }

  private static Ended decided(Decision decision, Placed... messages) {
    return new Ended.Decided(
        TransactionStateMachine.toProducerDecision(decision), false, List.of(messages));
  }

  private static Ended conflict(Decision recorded) {
    return new Ended.Conflict(TransactionStateMachine.toProducerDecision(recorded));
  }

  private static Placed placed(int sequence, long offset) {
    return new Placed(sequence, offset, 0);
  }

  private void assertNothingIsLeft() {
    assertThat(scene.storage().escrow().counts()).isEqualTo(Map.of());
    assertThat(
            scene
                .storage()
                .tables()
                .scan(MultiMessageRows.TABLE, Bytes.EMPTY, Optional.empty(), 10))
        .isEmpty();
  }
}
