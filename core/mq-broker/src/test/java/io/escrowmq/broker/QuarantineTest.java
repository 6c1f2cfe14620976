package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.broker.recovery.QuarantineDecisionTable;
import io.escrowmq.broker.recovery.QuarantinedMessage.Reason;
import io.escrowmq.broker.recovery.QueueQuarantineRow;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvent.Loss;
import io.escrowmq.broker.recovery.RecoveryEvent.State;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The messages that a group holds after restores. */
final class QuarantineTest extends QuarantineFixture {
  @ParameterizedTest
  @EnumSource
  void aBalancedRestoreCreditsNoLostDebitWhileLaterMessagesContinue(Mode mode) {
    receiver.mode = mode;
    long known = bank.send("a1");
    pass(2);
    Backup backup = receiver.backUp();
    bank.send("a2", "b1");
    pass(2);
    bank.startRestored(known);
    pass(16);

    receiver.restore(backup);
    bank.send("a3");
    pass(8);

    assertThat(receiver.credits).containsExactly("a1", "a3");
    for (RecoveryKind kind : List.of(RecoveryKind.SENDER_REWOUND, RecoveryKind.RECEIVER_REWOUND)) {
      assertThat(held(kind))
          .isEqualTo(Map.of("a2", Reason.NO_TRANSACTION, "b1", Reason.NO_TRANSACTION));
      assertThat(event(kind).loss()).isEqualTo(Loss.MESSAGES);
      assertThat(event(kind).state()).isEqualTo(State.NEEDS_ATTENTION);
      assertThatThrownBy(() -> events().close(event(kind).id()))
          .hasMessageContaining("2 quarantined messages");
    }
  }

  @ParameterizedTest
  @EnumSource
  void theMessagesOfASilentSenderWaitWithTheirKeysUntilItProvesIntact(Mode mode) {
    receiver.mode = mode;
    Backup backup = receiver.backUp();
    bank.send("a1", "b1");
    shop.send("c1", "a2");
    pass(2);
    bank.running = false;

    receiver.restore(backup);
    pass(20);
    shop.send("a3", "d1");
    fixture.restart();
    pass(4);

    assertThat(receiver.credits).containsExactly("c1", "d1");
    assertThat(held(RecoveryKind.RECEIVER_REWOUND))
        .isEqualTo(
            Map.of(
                "a1",
                Reason.SENDER_UNKNOWN,
                "b1",
                Reason.SENDER_UNKNOWN,
                "a2",
                Reason.KEY_ORDER,
                "a3",
                Reason.KEY_ORDER));
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).loss()).isEqualTo(Loss.UNKNOWN);

    bank.start("bank");
    pass(8);

    assertThat(receiver.deliveries).containsExactly("c1", "d1", "a1", "b1", "a2", "a3");
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).state()).isEqualTo(State.REPAIRED);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 86_400_000})
  void aReceiverThatStartsFirstCreditsOnlyTheDebitsThatItsSenderStillHas(long keepMs) {
    bank.keepMs = keepMs;
    bank.start("bank");
    Backup backup = receiver.backUp();
    long known = bank.send("a1");
    bank.send("a2");
    shop.send("a3");
    pass(2);
    bank.running = false;

    receiver.restore(backup);
    pass(30);
    assertThat(receiver.credits).isEmpty();
    bank.startRestored(known);
    pass(20);

    assertThat(receiver.credits).containsExactly("a1", "a3");
    assertThat(held(RecoveryKind.SENDER_REWOUND)).isEqualTo(Map.of("a2", Reason.NO_TRANSACTION));
  }

  @ParameterizedTest
  @EnumSource
  void aReplayEndsInAnIdleQueueThatHoldsEarlierMessages(Mode mode) {
    receiver.mode = mode;
    long known = bank.send("a1");
    pass(2);
    Backup first = receiver.backUp();
    bank.send("a2");
    pass(2);
    bank.startRestored(known);
    pass(16);
    receiver.restore(first);
    bank.send("a3");
    pass(60);

    Backup second = receiver.backUp();
    pass(8);
    receiver.restore(second);
    pass(30);

    assertThat(receiver.credits).containsExactly("a1", "a3");
    assertThat(events().list())
        .filteredOn(it -> it.kind() == RecoveryKind.RECEIVER_REWOUND)
        .hasSize(2)
        .noneMatch(it -> it.replaying());
  }

  @ParameterizedTest
  @EnumSource
  void aReplayEndsAfterTheStoreHasRefusedTheReturnThatReplacesIt(Mode mode) {
    receiver.mode = mode;
    Backup backup = receiver.backUp();
    bank.send("a1", "a2");
    pass(2);
    receiver.restore(backup);
    Backup duringReplay = receiver.backUp();

    fixture.storage.meanwhile(() -> {
      if (beginsReplay(fixture.storage.takeBatches().getLast())) {
        throw new StorageException.Overloaded("nothing was written", Duration.ZERO);
      }
    });
    assertThatThrownBy(() -> receiver.restore(duringReplay))
        .hasMessageContaining("nothing was written");
    fixture.storage.meanwhile(() -> {});
    receiver.restore(duringReplay);
    pass(20);

    assertThat(receiver.credits).containsExactly("a1", "a2");
    assertThat(events().list()).extracting(RecoveryEvent::state).containsOnly(State.REPAIRED);
  }

  @Test
  void aRunningSenderDelaysTheReplayForSecondsAndLeavesNoRecord() {
    Backup backup = receiver.backUp();
    bank.send("a1", "a2");
    pass(2);

    receiver.restore(backup);
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).loss()).isEqualTo(Loss.UNKNOWN);
    pass(6);

    assertThat(receiver.deliveries).containsExactly("a1", "a2");
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).state()).isEqualTo(State.REPAIRED);
    assertThat(fixture.storage.tables().names()).doesNotContain(QuarantineDecisionTable.TABLE);
  }

  @Test
  void aRelayThatOnlyClaimsConfirmsNothing() {
    Backup backup = receiver.backUp();
    bank.send("a1");
    pass(2);
    receiver.restore(backup);

    for (int round = 0; round < 8; round++) {
      bank.start("bank");
      bank.running = false;
      pass(3);
    }

    assertThat(held(RecoveryKind.RECEIVER_REWOUND)).isEqualTo(Map.of("a1", Reason.SENDER_UNKNOWN));
  }

  @ParameterizedTest
  @EnumSource
  void aBacklogIsHeldOnItsFirstDeliveryUnlessTheSenderSendsItAgain(Mode mode) {
    receiver.mode = mode;
    receiver.running = false;
    bank.send("a1", "b1");
    bank.startRestored(0);
    receiver.running = true;
    pass(18);
    assertThat(held(RecoveryKind.SENDER_REWOUND)).containsOnlyKeys("a1", "b1");

    bank.send("a1");
    pass(4);

    assertThat(receiver.deliveries).containsExactly("a1");
    assertThat(held(RecoveryKind.SENDER_REWOUND)).containsOnlyKeys("b1");
  }

  @Test
  void anExpiredLeaseOfALostDebitIsNotDeliveredAgain() {
    receiver.mode = Mode.POP;
    receiver.running = false;
    bank.send("a1");
    assertThat(new PopFixture(fixture, GROUP, QUEUE.topic()).pop(1, 30_000)).hasSize(1);
    bank.startRestored(0);
    pass(20);

    receiver.running = true;
    pass(20);

    assertThat(receiver.deliveries).isEmpty();
    assertThat(held(RecoveryKind.SENDER_REWOUND)).containsOnlyKeys("a1");
  }

  @Test
  void aReturnAndAConcurrentPopDoNotWaitForEachOther() {
    receiver.mode = Mode.POP;
    Backup backup = receiver.backUp();
    bank.send("a1");
    pass(1);
    bank.send("a2");
    FutureTask<Void> pop = new FutureTask<>(receiver::consume, null);
    Thread consumer = Thread.ofPlatform().daemon().unstarted(pop);
    fixture.storage.meanwhile(() -> {
      if (consumer.getState() == Thread.State.NEW
          && beginsReplay(fixture.storage.takeBatches().getLast())) {
        consumer.start();
        await().until(() -> consumer.getState() == Thread.State.BLOCKED);
      }
    });

    get(CompletableFuture.runAsync(() -> receiver.restore(backup)));

    assertThat(pop).succeedsWithin(Duration.ofMinutes(1));
    pass(5);
    assertThat(receiver.credits).containsExactly("a1", "a2");
  }

  @Test
  void theReturnOfTheOriginalDatabaseReleasesItsMessages() {
    holdLostDebits("a1");

    bank.start("bank");
    bank.send("a2");
    for (int round = 0; round < 8; round++) {
      get(fixture.broker.outboxes().report(bank.lease, OutboxReport.NONE));
      pass(3);
    }

    assertThat(receiver.credits).containsExactlyInAnyOrder("a1", "a2");
    assertThat(held(RecoveryKind.SENDER_REWOUND)).isEmpty();
  }

  @Test
  void heldMessagesOutlastTheRetentionAndTheRecordOfTheLoss() {
    holdLostDebits("a1");
    bank.running = false;
    shop.running = false;

    fixture.time.advance(Duration.ofDays(32));
    fixture.pass(Duration.ofMinutes(15));
    pass(2);
    assertThat(receiver.deliveries).isEmpty();

    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(3);
    assertThat(receiver.deliveries).containsExactly("a1");
  }

  @Test
  void aGroupWithoutCheckpointsReceivesAllMessages() {
    holdLostDebits("a1");

    assertThat(PopFixture.bodies(new PopFixture(fixture, "audit", QUEUE.topic()).pop(9, 60_000)))
        .containsExactly("a1");
  }

  @Test
  void messagesWithoutAnOutboxAreReplayedAndReportedAsUnchecked() {
    Backup backup = receiver.backUp();
    fixture.send(message("a1"));
    fixture.send(message("a2").property("DUP_INFO", "0123456789ab_1"));
    pass(2);

    receiver.restore(backup);
    receiver.pull(0).close();
    pass(2);
    fixture.send(message("a3"));
    pass(2);

    assertThat(receiver.deliveries).containsExactly("a1", "a2", "a3");
    RecoveryEvent event = event(RecoveryKind.RECEIVER_REWOUND);
    assertThat(event.uncheckedMessages()).isEqualTo(2);
    assertThat(List.of(event.state(), event.loss())).containsExactly(State.DETECTED, Loss.UNKNOWN);
  }

  @Test
  void aResizeWaitsForTheMessagesThatBlockTheirKeys() {
    Backup backup = receiver.backUp();
    shop.send("b1");
    bank.send("a1");
    pass(2);
    bank.running = false;
    receiver.restore(backup);
    pass(20);

    assertThat(
            QueueQuarantineRow.belowBlocking(
                fixture.storage.tables(), GROUP, QUEUE.topic(), () -> Map.of(QUEUE, 2L)))
        .isEqualTo(Map.of(QUEUE, 1L));
  }

  @Test
  void aLeaseThatExpiresWhileTheLossIsSuspectedIsNotDelivered() {
    receiver.mode = Mode.POP;
    bank.send("a1");
    assertThat(new PopFixture(fixture, GROUP, QUEUE.topic()).pop(1, 5_000)).hasSize(1);
    bank.startRestored(0);
    pass(20);

    assertThat(receiver.deliveries).isEmpty();
  }

  @Test
  void aDelayedMessageOfALostDebitIsHeldWhenItIsDue() {
    long dueMs = fixture.time.nowMs() + Duration.ofDays(31).toMillis();
    SendRequest delayed = message("a1").property("TIMER_DELIVER_MS", Long.toString(dueMs)).build();
    get(
        fixture
            .broker
            .outboxes()
            .append(
                new OutboxBatch(bank.lease, bank.sequence, Bytes.utf8("a1"), List.of(delayed))));
    bank.startRestored(0);
    pass(18);
    assertThat(event(RecoveryKind.SENDER_REWOUND).unresolvedMessages()).isEqualTo(1);

    fixture.time.advance(Duration.ofDays(30).plusHours(1));
    pass(5);
    fixture.time.advance(Duration.ofDays(1));
    pass(70);

    assertThat(fixture.bodies(QUEUE.topic(), 0)).containsExactly("a1");
    assertThat(receiver.deliveries).as("%s", summary()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aDelayedMessageThatItsRestoredSenderRepeatsIsDelivered(Mode mode) {
    receiver.mode = mode;
    String dueMs = Long.toString(fixture.time.nowMs() + 30_000);
    List<SendRequest> delayed = List.of(message("a1").property("TIMER_DELIVER_MS", dueMs).build());
    OutboxServices outboxes = fixture.broker.outboxes();
    get(outboxes.append(new OutboxBatch(bank.lease, bank.sequence, Bytes.utf8("a1"), delayed)));
    bank.startRestored(0);
    get(outboxes.append(new OutboxBatch(bank.lease, bank.sequence++, Bytes.utf8("a1"), delayed)));

    pass(40);

    assertThat(receiver.deliveries).containsExactly("a1");
    assertThat(event(RecoveryKind.SENDER_REWOUND).state()).isEqualTo(State.REPAIRED);
  }

  @Test
  void deletingATopicCountsItsHeldMessagesAsUnread() {
    Backup backup = receiver.backUp();
    bank.send("a1", "b1");
    pass(2);
    bank.running = false;
    receiver.restore(backup);
    pass(20);
    assertThat(held(RecoveryKind.RECEIVER_REWOUND)).containsOnlyKeys("a1", "b1");

    var effect = fixture.broker.topics().changes().delete(QUEUE.topic(), 0);

    assertThat(effect.loss().unread()).as("%s", effect).isEqualTo(2);
  }

  @Test
  void aShardServesItsGroupsWhileTheFirstShardIsUnreadable() {
    try (CatalogCluster cluster = new CatalogCluster(2)) {
      cluster.settle();
      broker = () -> cluster.broker(1);
      cluster
          .catalog()
          .change(draft ->
              draft.updateTopic(
                  QUEUE.topic(),
                  _ -> TopicConfig.of(QUEUE.topic(), 1),
                  Optional.of(Set.of(1)),
                  Long.MAX_VALUE));
      cluster.settle();
      receiver.checkpoint = new InboxCheckpoint(0, 0, 0, "");
      receiver.checkpoint(CheckpointRequest.Action.WRITE);
      bank.start("bank");
      bank.send("a1");
      bank.startRestored(0);
      cluster.pass(Duration.ofSeconds(18));
      receiver.consume();
      RecoveryEvents events = BrokerAdmin.of(cluster.broker(0)).recovery();
      String id = events.list().getFirst().id();
      assertThat(events.decide(id, QuarantineDecision.all(Action.DISCARD))).isEqualTo(1);
      cluster.settle();
      events.close(id);
      bank.send("b1");

      cluster.unreadable.add(0);
      receiver.consume();

      assertThat(receiver.deliveries).containsExactly("b1");
    }
  }

  @Test
  void aShortJobConfirmsItsDatabase() {
    Backup backup = receiver.backUp();
    bank.send("a1");
    pass(2);
    bank.running = false;
    receiver.restore(backup);
    pass(20);

    for (int run = 0; run < 3; run++) {
      bank.start("bank");
      bank.send("a" + (run + 2));
      bank.running = false;
      pass(60);
    }

    assertThat(receiver.deliveries).as("%s", summary()).containsExactly("a1", "a2", "a3", "a4");
  }

  private static boolean beginsReplay(WriteBatch batch) {
    return batch.mutations().stream()
        .anyMatch(
            it -> it instanceof Mutation.Put put && put.key().startsWith(Bytes.utf8("replay@")));
  }
}
