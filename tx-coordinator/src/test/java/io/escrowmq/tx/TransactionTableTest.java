package io.escrowmq.tx;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import io.escrowmq.tx.requests.BodyFingerprint;
import io.escrowmq.tx.requests.DecisionMaker;
import io.escrowmq.tx.requests.HalfMessage;
import io.escrowmq.tx.requests.HalfOutcome;
import io.escrowmq.tx.requests.ParkReason;
import io.escrowmq.tx.requests.TransactionEvent;
import io.escrowmq.tx.requests.TxHandle;
import io.escrowmq.tx.rules.CheckPolicy;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * One test or more for each row of the transition table in {@code docs/reference/transactions.md}.
 */
final class TransactionTableTest {

  private final Scene scene = new Scene();

  @AfterEach
  void close() {
    scene.close();
  }

  @Test
  void t1_aHalfMessageIsHeldAndInvisible() {
    HalfOutcome outcome = scene.prepare(scene.half("k"));

    assertThat(outcome).isInstanceOf(HalfOutcome.Prepared.class);
    TxHandle handle = ((HalfOutcome.Prepared) outcome).handle();
    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.TRANSACTION);
    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(scene.time.nowMs() + 6_000);
    assertThat(scene.visible(Scene.QUEUE)).isEmpty();
  }

  @Test
  void t1_immunityOfTheMessageReplacesTheFirstDelay() {
    HalfMessage immune = immune(Duration.ofSeconds(90));

    TxHandle handle = ((HalfOutcome.Prepared) scene.prepare(immune)).handle();

    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(scene.time.nowMs() + 90_000);
  }

  @Test
  void t1_noMessageIsImmuneForMoreThanAWeek() {
    assertThat(immune(Duration.ofSeconds(Long.MAX_VALUE)).immunity())
        .contains(HalfMessage.MAX_IMMUNITY);
  }

  private HalfMessage immune(Duration immunity) {
    HalfMessage plain = scene.half("k");
    return new HalfMessage(
        plain.producerGroup(),
        plain.clientId(),
        plain.queue(),
        plain.uniqueKey(),
        plain.body(),
        Optional.of(immunity),
        0,
        plain.encode());
  }

  @Test
  void t1_aStoreThatRefusesGivesAnErrorAndNoHandle() {
    scene.storage().close();

    assertThatThrownBy(() -> scene.prepare(scene.half("k")))
        .hasCauseInstanceOf(StorageException.Closed.class);
  }

  @Test
  void t2_aRepeatedHalfFindsItselfWhateverQueueItChose() {
    TxHandle handle = scene.prepared("k");
    HalfMessage again = scene.half(Scene.GROUP, "sender", new QueueId("transfers", 7), "k", 0);

    assertThat(scene.prepare(again))
        .isEqualTo(new HalfOutcome.AlreadyPrepared(handle, Scene.QUEUE));
    scene.restart();
    assertThat(scene.prepare(again))
        .isEqualTo(new HalfOutcome.AlreadyPrepared(handle, Scene.QUEUE));
  }

  @Test
  void t2_aReusedKeyWithAnotherBodyIsAnotherTransaction() {
    TxHandle first = scene.prepared("k");
    HalfMessage other = scene.half(Scene.GROUP, "sender", Scene.QUEUE, "k", 0, "other body");

    assertThat(scene.prepare(other)).isInstanceOf(HalfOutcome.Prepared.class);
    assertThat(scene.prepare(scene.half("k")))
        .isEqualTo(new HalfOutcome.AlreadyPrepared(first, Scene.QUEUE));
  }

  @Test
  void t2_withoutAUniqueKeyEverySendIsItsOwn() {
    HalfMessage half = scene.half("k");
    HalfMessage keyless =
        new HalfMessage(
            half.producerGroup(),
            half.clientId(),
            half.queue(),
            Optional.empty(),
            BodyFingerprint.of(ByteBuffer.allocate(0)),
            Optional.empty(),
            0,
            half.encode());

    HalfOutcome first = scene.prepare(keyless);
    HalfOutcome second = scene.prepare(keyless);

    assertThat(first).isInstanceOf(HalfOutcome.Prepared.class);
    assertThat(second).isInstanceOf(HalfOutcome.Prepared.class).isNotEqualTo(first);
  }

  @Test
  void t3_aHalfAfterRollbackIsANewIncarnation() {
    TxHandle first = scene.prepared("k");
    scene.end(first, Decision.ROLLBACK);
    TxHandle second = scene.prepared("k");
    scene.end(second, Decision.ROLLBACK);
    TxHandle third = scene.prepared("k");

    assertThat(third).isNotEqualTo(second).isNotEqualTo(first);
    assertThat(scene.end(third, Decision.COMMIT)).isEqualTo(Scene.decided(Decision.COMMIT));
    assertThat(scene.end(first, Decision.COMMIT)).isEqualTo(Scene.conflict(Decision.ROLLBACK));
    assertThat(scene.visibleKeys(Scene.QUEUE)).containsExactly("k");
  }

  @Test
  void t3_aHalfAfterCommitIsRefused() {
    TxHandle handle = scene.prepared("k");
    scene.end(handle, Decision.COMMIT);

    assertThat(scene.prepare(scene.half("k"))).isEqualTo(new HalfOutcome.AlreadyCommitted(handle));
    assertThat(scene.visible(Scene.QUEUE)).hasSize(1);
  }

  @Test
  void t5_commitMakesTheMessageVisible() {
    TxHandle handle = scene.prepared("k");

    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.decided(Decision.COMMIT));

    Message visible = scene.visible(Scene.QUEUE).getFirst();
    assertThat(visible.queueOffset()).isZero();
    assertThat(visible.uniqueKey()).contains("k");
    assertThat(visible.preparedTransactionOffset()).isEqualTo(handle.a());
  }

  @Test
  void t5_aCommittedMessageWithADeliveryTimeWaitsForItAndStaysCommitted() {
    long deliverAtMs = scene.time.nowMs() + 60_000;
    HalfMessage half = scene.half(Scene.GROUP, "sender", Scene.QUEUE, "k", deliverAtMs);
    TxHandle handle = ((HalfOutcome.Prepared) scene.prepare(half)).handle();

    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.decided(Decision.COMMIT));

    assertThat(scene.events).contains(new TransactionEvent.Scheduled(handle.holdId(), deliverAtMs));
    assertThat(scene.visible(Scene.QUEUE)).isEmpty();
    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.DELAY);
    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(deliverAtMs);
    assertCommitted(handle, half);
    scene.restart();
    assertCommitted(handle, half);

    scene.pass(Duration.ofMinutes(2));
    assertThat(scene.producers.delivered()).isEmpty();
    assertThat(scene.releaseDueDelays()).hasSize(1);
    assertThat(scene.visibleKeys(Scene.QUEUE)).containsExactly("k");
    assertCommitted(handle, half);

    scene.pass(Duration.ofMinutes(2));
    assertThat(scene.storage().tables().get(TransactionStateMachine.DECIDED_TABLE, row(handle)))
        .isEmpty();
    assertCommitted(handle, half);
  }

  @Test
  void t5_theMarksOfManyDeliveredMessagesAreRemovedInOneGo() {
    long deliverAtMs = scene.time.nowMs() + 60_000;
    for (int i = 0; i < 1_100; i++) {
      HalfMessage half = scene.half(Scene.GROUP, "sender", Scene.QUEUE, "k" + i, deliverAtMs);
      scene.end(((HalfOutcome.Prepared) scene.prepare(half)).handle(), Decision.COMMIT);
    }
    scene.pass(Duration.ofSeconds(61));
    assertThat(marks()).isEqualTo(1_100);
    assertThat(scene.releaseDueDelays()).hasSize(1_100);

    scene.pass(Duration.ofSeconds(61));

    assertThat(marks()).isZero();
  }

  private int marks() {
    return scene
        .storage()
        .tables()
        .scan(TransactionStateMachine.DECIDED_TABLE, Bytes.EMPTY, Optional.empty(), 10_000)
        .size();
  }

  @Test
  void t5_aDeliveryTimeThatHasPassedMeansAtOnce() {
    HalfMessage half =
        scene.half(Scene.GROUP, "sender", Scene.QUEUE, "k", scene.time.nowMs() + 1_000);
    TxHandle handle = ((HalfOutcome.Prepared) scene.prepare(half)).handle();
    scene.time.advanceMs(1_000);

    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.decided(Decision.COMMIT));

    assertThat(scene.visibleKeys(Scene.QUEUE)).containsExactly("k");
  }

  @Test
  void t5_aDelayedMessageRecalledAfterItsCommitStaysCommitted() {
    HalfMessage half =
        scene.half(Scene.GROUP, "sender", Scene.QUEUE, "k", scene.time.nowMs() + 60_000);
    TxHandle handle = ((HalfOutcome.Prepared) scene.prepare(half)).handle();
    scene.end(handle, Decision.COMMIT);
    Scene.await(scene.storage().write(WriteBatch.of(new Mutation.Discard(handle.holdId()))));
    scene.pass(Duration.ofMinutes(2));

    assertCommitted(handle, half);
  }

  @Test
  void t7_rollbackMakesItGone() {
    TxHandle handle = scene.prepared("k");

    assertThat(scene.end(handle, Decision.ROLLBACK)).isEqualTo(Scene.decided(Decision.ROLLBACK));
    assertThat(scene.storage().escrow().status(handle.holdId()).state())
        .isEqualTo(HoldStatus.State.DISCARDED);
    assertThat(scene.visible(Scene.QUEUE)).isEmpty();
  }

  @Test
  void t7_aMessageWithADeliveryTimeCanBeRolledBack() {
    HalfMessage half =
        scene.half(Scene.GROUP, "sender", Scene.QUEUE, "k", scene.time.nowMs() + 60_000);
    TxHandle handle = ((HalfOutcome.Prepared) scene.prepare(half)).handle();

    assertThat(scene.end(handle, Decision.ROLLBACK)).isEqualTo(Scene.decided(Decision.ROLLBACK));
    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.conflict(Decision.ROLLBACK));
  }

  @Test
  void t8_theSameDecisionAgainIsRepeated() {
    TxHandle handle = scene.prepared("k");
    scene.end(handle, Decision.COMMIT);

    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.repeated(Decision.COMMIT));
    assertThat(scene.visible(Scene.QUEUE)).hasSize(1);
  }

  @Test
  void t8_theOtherDecisionIsAConflictAndNotObeyed() {
    TxHandle committed = scene.prepared("c");
    TxHandle rolledBack = scene.prepared("r");
    scene.end(committed, Decision.COMMIT);
    scene.end(rolledBack, Decision.ROLLBACK);

    assertThat(scene.end(committed, Decision.ROLLBACK)).isEqualTo(Scene.conflict(Decision.COMMIT));
    assertThat(scene.end(rolledBack, Decision.COMMIT)).isEqualTo(Scene.conflict(Decision.ROLLBACK));

    assertThat(scene.visibleKeys(Scene.QUEUE)).containsExactly("c");
    assertThat(scene.figure("transactions-conflicts-total")).isEqualTo(2);
    assertThat(scene.audits("CONFLICT"))
        .hasSize(2)
        .first()
        .asString()
        .contains(committed.toString(), "\"recorded\":\"COMMIT\"", "\"requested\":\"ROLLBACK\"");
  }

  @Test
  void t9_anUnknownHandleIsNotFound() {
    assertThat(scene.end(new TxHandle(1, 2), Decision.COMMIT)).isEqualTo(new Ended.NotFound());
    assertThat(scene.end(new TxHandle(1, 2), Decision.ROLLBACK)).isEqualTo(new Ended.NotFound());
  }

  @Test
  void t9_aHoldOfAnotherFeatureIsNotFound() {
    TxHandle handle = new TxHandle(3, 4);
    Scene.await(
        scene
            .storage()
            .write(
                WriteBatch.of(
                    new Mutation.Hold(
                        handle.holdId(),
                        Scene.QUEUE,
                        SampleMessages.message(Scene.QUEUE, "delayed"),
                        HoldKind.DELAY,
                        scene.time.nowMs() + 1,
                        Bytes.utf8("a delay")))));

    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(new Ended.NotFound());
    assertThat(scene.storage().escrow().status(handle.holdId())).isEqualTo(HoldStatus.HELD);
  }

  @Test
  void t9_anotherGroupMayNotDecide() {
    TxHandle handle = scene.prepared("k");

    assertThat(scene.end(handle, "thieves", Decision.COMMIT, DecisionMaker.member("x", "", false)))
        .isEqualTo(new Ended.WrongGroup());
    assertThat(scene.visible(Scene.QUEUE)).isEmpty();
    assertThat(scene.end(handle, "", Decision.COMMIT, DecisionMaker.operator("alice", "by hand")))
        .isEqualTo(Scene.decided(Decision.COMMIT));
  }

  @Test
  void t10_aDueTransactionIsAskedAboutAndCounted() {
    TxHandle handle = scene.prepared("k");
    scene.producers.join(Scene.GROUP, "other");
    scene.producers.join(Scene.GROUP, "sender");
    scene.pass(Duration.ofMillis(5_999));
    assertThat(scene.producers.delivered()).isEmpty();

    scene.pass(Duration.ofMillis(1));

    FakeProducers.Delivered asked = scene.producers.delivered().getFirst();
    assertThat(asked.clientId()).isEqualTo("sender");
    assertThat(asked.question().handle()).isEqualTo(handle);
    assertThat(asked.question().attempt()).isEqualTo(1);
    assertThat(asked.question().message().uniqueKey()).contains("k");
    assertThat(scene.attributes(handle).attempts()).isEqualTo(1);
    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(scene.time.nowMs() + 30_000);
  }

  @Test
  void t10_whoDidNotAnswerIsNotAskedNext() {
    scene.prepared("k");
    scene.producers.join(Scene.GROUP, "other");
    scene.producers.join(Scene.GROUP, "sender");
    scene.pass(Duration.ofSeconds(6));
    scene.pass(Duration.ofSeconds(30));

    assertThat(scene.producers.delivered().getLast().clientId()).isEqualTo("other");
    assertThat(scene.producers.delivered().getLast().question().avoidClientId()).contains("sender");
  }

  @Test
  void t11_nobodyConnectedCountsNothingAndWritesNothing() {
    TxHandle handle = scene.prepared("k");
    long wakeAtMs = scene.hold(handle).wakeAtMs();

    for (int i = 0; i < 100; i++) {
      scene.pass(Duration.ofSeconds(30));
    }

    assertThat(scene.attributes(handle).attempts()).isZero();
    assertThat(scene.hold(handle).wakeAtMs()).isEqualTo(wakeAtMs);
    assertThat(scene.figure("transactions-waiting-for-producer")).isEqualTo(1);
  }

  @Test
  void t12_anUnknownAnswerChangesNothingAndKeepsTheMember() {
    TxHandle handle = scene.prepared("k");
    scene.producers.join(Scene.GROUP, "other");
    scene.producers.join(Scene.GROUP, "sender");
    scene.pass(Duration.ofSeconds(6));

    assertThat(scene.answerUnknown(handle, "sender")).isEqualTo(new Ended.StillOpen());
    scene.pass(Duration.ofSeconds(30));

    assertThat(scene.attributes(handle).attempts()).isEqualTo(2);
    assertThat(scene.producers.delivered().getLast().clientId()).isEqualTo("sender");
  }

  @Test
  void t13_afterTheLastQuestionItIsParkedNotDropped() {
    TxHandle handle = scene.prepared("k");
    scene.producers.join(Scene.GROUP, "sender");
    scene.pass(Duration.ofSeconds(6));
    for (int i = 0; i < 20; i++) {
      scene.pass(Duration.ofSeconds(30));
    }

    assertThat(scene.producers.delivered()).hasSize(15);
    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.PARKED);
    assertThat(scene.attributes(handle).parked()).contains(ParkReason.CHECKS_USED_UP);
    assertThat(scene.audits("PARKED")).hasSize(1);
    assertThat(scene.figure("transactions-parked")).isEqualTo(1);
    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.decided(Decision.COMMIT));
    assertThat(scene.visibleKeys(Scene.QUEUE)).containsExactly("k");
  }

  @Test
  void t13_anOldTransactionIsParkedEvenIfNobodyWasThere() {
    TxHandle handle = scene.prepared("k");
    scene.pass(Duration.ofHours(71));
    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.TRANSACTION);
    scene.pass(Duration.ofHours(1));

    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.PARKED);
    assertThat(scene.attributes(handle).parked()).contains(ParkReason.TOO_OLD);
    assertThat(scene.end(handle, Decision.ROLLBACK)).isEqualTo(Scene.decided(Decision.ROLLBACK));
  }

  @Test
  void t13_aClockThatIsAheadMakesNoTransactionOld() {
    try (Scene ahead = new Scene(CheckPolicy.DEFAULT, Sabotage.NONE, "commitlog")) {
      TxHandle handle = ahead.prepared("k");
      ahead.time.stepWallTo(ahead.time.nowMs() + Duration.ofDays(10).toMillis());
      ahead.restart();
      ahead.pass(Duration.ofHours(1));
      assertThat(ahead.hold(handle).kind()).isEqualTo(HoldKind.TRANSACTION);
    }
  }

  @Test
  void t14_aParkedTransactionCanBeAskedAboutAgain() {
    t13_park();
    TxHandle handle = ((HalfOutcome.AlreadyPrepared) scene.prepare(scene.half("k"))).handle();
    DecisionMaker bob = DecisionMaker.operator("bob", "producer is back");

    assertThat(Scene.await(scene.coordinator().rearm(handle, bob))).isTrue();
    assertThat(Scene.await(scene.coordinator().rearm(handle, bob))).isFalse();
    assertThat(scene.audits("REARMED")).hasSize(1).first().asString().contains("bob");
    scene.pass(Duration.ofSeconds(10));

    assertThat(scene.producers.delivered()).hasSize(16);
    assertThat(scene.attributes(handle).attempts()).isEqualTo(1);
  }

  @Test
  void t14_oneThatWasTooOldIsAskedAboutAgainAsLongAsANewOne() {
    TxHandle handle = scene.prepared("k");
    scene.pass(Duration.ofHours(73));
    assertThat(scene.attributes(handle).parked()).contains(ParkReason.TOO_OLD);
    scene.producers.join(Scene.GROUP, "sender");

    assertThat(
            Scene.await(scene.coordinator().rearm(handle, DecisionMaker.operator("bob", "back"))))
        .isTrue();
    scene.pass(Duration.ofSeconds(10));

    assertThat(scene.producers.delivered()).hasSize(1);
    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.TRANSACTION);
    scene.restart();
    scene.producers.leave(Scene.GROUP, "sender");
    scene.pass(Duration.ofHours(71));
    assertThat(scene.hold(handle).kind()).isEqualTo(HoldKind.TRANSACTION);
    scene.pass(Duration.ofHours(1));
    assertThat(scene.attributes(handle).parked()).contains(ParkReason.TOO_OLD);
  }

  @Test
  void t15_whenAMemberReturnsItsTransactionsAreAskedAboutAtOnce() {
    scene.prepared("k");
    scene.pass(Duration.ofHours(24));
    assertThat(scene.producers.delivered()).isEmpty();

    scene.producers.join(Scene.GROUP, "sender");
    scene.coordinator().memberArrived(Scene.GROUP);
    scene.pass(Duration.ofMillis(100));

    assertThat(scene.producers.delivered()).hasSize(1);
  }

  @Test
  void t17_afterTheDecisionRetentionItIsNotFound() {
    TxHandle handle = scene.prepared("k");
    scene.end(handle, Decision.COMMIT);
    scene.time.advance(Duration.ofDays(8));
    scene.storage().maintenance().retain();

    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(new Ended.NotFound());
    assertThat(scene.visible(Scene.QUEUE).size()).isLessThanOrEqualTo(1);
  }

  private void t13_park() {
    scene.prepared("k");
    scene.producers.join(Scene.GROUP, "sender");
    for (int i = 0; i < 20; i++) {
      scene.pass(Duration.ofSeconds(30));
    }
    assertThat(scene.producers.delivered()).hasSize(15);
  }

  private void assertCommitted(TxHandle handle, HalfMessage half) {
    assertThat(scene.end(handle, Decision.COMMIT)).isEqualTo(Scene.repeated(Decision.COMMIT));
    assertThat(scene.end(handle, Decision.ROLLBACK)).isEqualTo(Scene.conflict(Decision.COMMIT));
    assertThat(scene.prepare(half)).isEqualTo(new HalfOutcome.AlreadyCommitted(handle));
  }

  private static Bytes row(TxHandle handle) {
    return TransactionStateMachine.rowKey(handle.holdId());
  }
}
