package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.broker.recovery.RecoveryEvent.Loss;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Operators' decisions on held messages, and the passes that deliver released ones. */
final class QuarantineDecisionsTest extends QuarantineFixture {
  @ParameterizedTest
  @EnumSource
  void decisionsAreAuditedAndOutlastAFurtherRestore(Mode mode) {
    receiver.mode = mode;
    Backup beforeLoss = receiver.backUp();
    holdLostDebits("a1", "b1", "c1");
    bank.send("d1");
    pass(2);
    Backup whileHeld = receiver.backUp();
    String id = event(RecoveryKind.SENDER_REWOUND).id();

    assertThatThrownBy(() -> events().decide(id, decision(Action.DISCARD, 2)))
        .hasMessageContaining("3 messages instead of the 2");
    assertThatThrownBy(() -> events().decide(id, decision(Action.DISCARD, 1, "d1")))
        .hasMessageContaining("await no decision");
    assertThat(events().decide(id, decision(Action.RELEASE, 1, "b1"))).isEqualTo(1);
    assertThat(events().decide(id, QuarantineDecision.all(Action.DISCARD))).isEqualTo(2);
    fixture.restart();
    pass(4);

    assertThat(receiver.deliveries).containsExactly("d1", "b1");
    assertThat(events().close(id).orElseThrow().replays().decided())
        .isEqualTo(Map.of(Action.RELEASE, 1L, Action.DISCARD, 2L));
    assertThat(TableScan.all(fixture.storage.tables(), StoredAuditLog.TABLE))
        .map(it -> it.value().asUtf8())
        .anyMatch(it -> it.contains("recovery.release") && it.contains("b1"))
        .anyMatch(it -> it.contains("recovery.discard"));

    receiver.restore(whileHeld);
    pass(8);
    assertThat(receiver.deliveries).containsExactly("b1");
    receiver.restore(beforeLoss);
    pass(8);
    assertThat(receiver.deliveries).containsExactly("b1", "d1");
  }

  @Test
  void discardingAnUnknownDebitDeliversTheRestOfItsKeyAndProvesNothing() {
    Backup backup = receiver.backUp();
    bank.send("a1");
    shop.send("a2");
    pass(2);
    bank.running = false;
    receiver.restore(backup);
    pass(20);

    String id = event(RecoveryKind.RECEIVER_REWOUND).id();
    assertThat(events().decide(id, QuarantineDecision.all(Action.DISCARD))).isEqualTo(1);
    bank.start("bank");
    pass(8);

    assertThat(receiver.deliveries).containsExactly("a2");
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).loss()).isEqualTo(Loss.UNKNOWN);
  }

  @Test
  void aReleaseInTheSendersEventLeavesTheReplayUnproved() {
    Backup backup = receiver.backUp();
    long known = bank.send("a1");
    bank.send("a2");
    pass(2);
    bank.startRestored(known);
    receiver.restore(backup);
    pass(20);

    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(4);

    assertThat(receiver.credits).containsExactly("a1", "a2");
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).uncheckedMessages()).isEqualTo(1);
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).loss()).isEqualTo(Loss.UNKNOWN);
  }

  @Test
  void aDiscardDoesNotApplyToAMessageThatIsSentAgainWithItsDebit() {
    holdLostDebits("a1");
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.DISCARD));

    bank.send("a1");
    pass(4);

    assertThat(receiver.deliveries).containsExactly("a1");
  }

  @Test
  void aReaderThatIgnoresTheReturnCannotOvertakeAReleasedMessage() {
    holdLostDebits("a1");
    receiver.running = false;
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(2);
    bank.send("a2");

    for (int attempt = 0; attempt < 3; attempt++) {
      try (PullAnswer stale = receiver.pull(1)) {
        assertThat(stale.messages()).isEmpty();
      }
    }
    fixture.broker.offsets().commit(GROUP, QUEUE, 1);
    pass(1);
    receiver.running = true;
    pass(2);

    assertThat(receiver.deliveries).containsExactly("a1", "a2");
  }

  @Test
  void aLargeListIsPagedAndReleasedWhole() {
    String[] ids = IntStream.range(0, 1_200).mapToObj(it -> "a" + it).toArray(String[]::new);
    holdLostDebits(ids);
    pass(3);
    assertThat(held(RecoveryKind.SENDER_REWOUND)).containsOnlyKeys(ids);

    events().decide(event(RecoveryKind.SENDER_REWOUND).id(), decision(Action.RELEASE, ids.length));
    pass(40);

    assertThat(receiver.deliveries).containsExactly(ids);
  }

  @Test
  void aDiscardedMessageWhoseDebitReturnsIsALoss() {
    holdLostDebits("a1");
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.DISCARD));
    pass(2);

    bank.start("bank");
    bank.send("a2");
    for (int round = 0; round < 8; round++) {
      get(fixture.broker.outboxes().report(bank.lease, OutboxReport.NONE));
      pass(3);
    }

    assertThat(receiver.credits).containsExactly("a2");
    assertThat(summary()).anyMatch(it -> !it.contains("NONE"));
  }

  @Test
  void deletingTheGroupProvesNothing() {
    Backup backup = receiver.backUp();
    bank.send("a1");
    pass(2);
    bank.running = false;
    receiver.restore(backup);
    pass(20);
    receiver.running = false;
    assertThat(held(RecoveryKind.RECEIVER_REWOUND)).containsOnlyKeys("a1");

    fixture.broker.operations().groups().delete(GROUP, true);
    pass(2);

    assertThat(receiver.credits).isEmpty();
    assertThat(summary()).noneMatch(it -> it.contains("REPAIRED"));
  }

  @Test
  void aRestoreBeforeTheReleasePassRepeatsNoOlderMessage() {
    holdLostDebits("a1");
    bank.send("d1", "d2");
    pass(2);
    Backup backup = receiver.backUp();
    receiver.running = false;
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(2);

    receiver.restore(backup);
    receiver.running = true;
    pass(8);

    assertThat(receiver.deliveries).containsExactly("a1");
  }

  @Test
  void aSecondReleaseDoesNotRepeatTheFirst() {
    holdLostDebits("a1", "b1");
    String id = event(RecoveryKind.SENDER_REWOUND).id();
    events().decide(id, decision(Action.RELEASE, 1, "b1"));
    pass(8);
    events().decide(id, decision(Action.RELEASE, 1, "a1"));
    pass(8);

    assertThat(receiver.deliveries).containsExactly("b1", "a1");
  }

  @Test
  void aForwardResetDuringAPassDoesNotSkipFinishedMessagesInALaterReplay() {
    holdLostDebits("a1");
    Backup backup = receiver.backUp();
    bank.send("d1", "d2");
    pass(2);
    assertThat(receiver.credits).containsExactly("d1", "d2");
    receiver.running = false;
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(2);
    fixture.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, 3L));
    receiver.running = true;
    pass(4);

    receiver.restore(backup);
    pass(10);

    assertThat(receiver.credits).as("%s", summary()).contains("d1", "d2");
  }

  @Test
  void aResetPastAnUnfinishedMessageDoesNotSkipFinishedOnesInALaterReplay() {
    pass(2);
    Backup backup = receiver.backUp();
    receiver.running = false;
    bank.send("failing", "d1", "d2");
    PopFixture consumer = new PopFixture(fixture, GROUP, QUEUE.topic());
    consumer.ackAll(consumer.pop(3, 60_000).subList(1, 3));
    fixture.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, 3L));
    receiver.mode = Mode.POP;
    receiver.running = true;
    pass(4);

    receiver.restore(backup);
    pass(20);

    assertThat(receiver.credits).as("%s", summary()).containsExactly("d1", "d2");
  }

  @ParameterizedTest
  @EnumSource
  void aPassDoesNotReadTheFinishedMessages(Mode mode) {
    receiver.mode = mode;
    holdLostDebits("a1");
    for (int batch = 0; batch < 3; batch++) {
      int base = batch * 1_000;
      bank.send(IntStream.range(0, 1_000).mapToObj(it -> "d" + (base + it)).toArray(String[]::new));
    }
    if (mode == Mode.PULL) {
      fixture.broker.offsets().commit(GROUP, QUEUE, 3_001);
    } else {
      PopFixture consumer = new PopFixture(fixture, GROUP, QUEUE.topic());
      for (var got = consumer.pop(32, 60_000); !got.isEmpty(); got = consumer.pop(32, 60_000)) {
        consumer.ackAll(got);
      }
    }
    receiver.running = false;
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(2);
    bank.send("n1");
    long lag = 3_002 - fixture.broker.offsets().committed(GROUP, QUEUE, false).orElse(0);

    int requests = 0;
    for (; requests < 1_000 && !receiver.credits.contains("n1"); requests++) {
      receiver.consume();
    }

    int redirections = mode == Mode.PULL ? 1 : 0;
    assertThat(requests - redirections).as("lag %s", lag).isLessThan(3);
  }

  @Test
  void aLatePullDoesNotCountAsTheReturnToAReleasedMessage() {
    holdLostDebits("a1");
    bank.send("d1", "d2");
    receiver.running = false;
    long position = pullAndCredit(1);
    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(2);

    // The client gave this pull up before it read further, and ignores the response.
    receiver.pull(0).close();
    commitAndPullFrom(position);

    assertThat(receiver.credits).containsExactly("d1", "d2", "a1");
  }

  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "2, false", "2, true"})
  void aLatePullDoesNotCountAsTheReplayAfterARestore(long lateOffset, boolean restart) {
    Backup backup = receiver.backUp();
    bank.send("d1", "d2");
    receiver.running = false;
    long position = pullAndCredit(0);
    fixture.broker.offsets().commit(GROUP, QUEUE, position);
    receiver.restore(backup);
    if (restart) {
      fixture.restart();
    }
    pass(8);

    receiver.pull(lateOffset).close();
    commitAndPullFrom(position);

    assertThat(receiver.credits).containsExactly("d1", "d2");
  }

  @Test
  void aLatePullFromBelowTheCheckpointIsNoSeek() {
    bank.send("d0");
    pass(2);
    Backup backup = receiver.backUp();
    receiver.running = false;
    bank.send("d1", "d2");
    long position = pullAndCredit(1);
    fixture.broker.offsets().commit(GROUP, QUEUE, position);
    receiver.restore(backup);
    pass(8);

    pullAndCredit(position); // takes the connection's first redirection
    receiver.pull(0).close();
    commitAndPullFrom(position);

    assertThat(receiver.credits).containsExactly("d0", "d1", "d2");
  }

  private void commitAndPullFrom(long offset) {
    long position = offset;
    for (int round = 0; round < 4; round++) {
      fixture.broker.offsets().commit(GROUP, QUEUE, position);
      position = pullAndCredit(position);
      pass(1);
    }
  }

  private long pullAndCredit(long offset) {
    try (PullAnswer answer = receiver.pull(offset)) {
      answer.messages().forEach(it -> receiver.credit(SampleMessages.textOf(it)));
      return answer.nextOffset();
    }
  }

  @Test
  void aReplayOfAReleasedMessageWithoutADebitProvesNothing() {
    Backup backup = receiver.backUp();
    holdLostDebits("a1");
    String id = event(RecoveryKind.SENDER_REWOUND).id();
    events().decide(id, QuarantineDecision.all(Action.RELEASE));
    pass(4);
    events().close(id);

    // Both databases go back to the same backups again, which lack the manually booked debit.
    bank.lease = new OutboxLease("bank", bank.lease.epoch(), "a");
    bank.start("bank-again");
    bank.reconcile(
        List.of(
            new OutboxReconciliation.Loss(OutboxReconciliation.Kind.SENDER, "bank", 0, 1, 2, 0)));
    pass(16);
    receiver.restore(backup);
    pass(10);

    assertThat(receiver.credits).containsExactly("a1");
    assertThat(summary()).anyMatch(it -> it.contains("NEEDS_ATTENTION") || it.contains("UNKNOWN"));
  }

  @Test
  void aReleaseOverridesAnEarlierSkip() {
    holdLostDebits("a1");
    receiver.running = false;
    // An operator repeats the topic, and then returns the group to its former offset.
    fixture.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, 0L));
    fixture.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, 1L));
    receiver.running = true;
    pass(2);
    assertThat(held(RecoveryKind.SENDER_REWOUND)).containsOnlyKeys("a1");

    events()
        .decide(event(RecoveryKind.SENDER_REWOUND).id(), QuarantineDecision.all(Action.RELEASE));
    pass(8);

    assertThat(receiver.deliveries).as("%s", summary()).containsExactly("a1");
  }

  @Test
  void deletingAGroupEndsItsReplay() {
    Backup backup = receiver.backUp();
    bank.send("a1");
    pass(2);
    receiver.running = false;
    receiver.restore(backup);
    fixture.broker.operations().groups().delete(GROUP, true);
    pass(8);

    assertThat(event(RecoveryKind.RECEIVER_REWOUND).replaying()).isFalse();
  }
}
