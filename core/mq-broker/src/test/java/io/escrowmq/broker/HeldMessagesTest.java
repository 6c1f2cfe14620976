package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.recovery.HeldDelivery.Reason;
import io.escrowmq.broker.recovery.HoldDecision;
import io.escrowmq.broker.recovery.HoldDecision.Action;
import io.escrowmq.broker.recovery.HoldDecisionTable;
import io.escrowmq.broker.recovery.QueueHoldRow;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvent.Loss;
import io.escrowmq.broker.recovery.RecoveryEvent.State;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.CheckpointResponse;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.outbox.OutboxAppendResult;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A receiver with checkpoints and its senders are restored, on a manual clock. A message's id and
 * body are its ordering key and a number.
 */
final class HeldMessagesTest {
  private static final String GROUP = "credits";
  private static final QueueId QUEUE = new QueueId("transfers", 0);
  private static final long KEEP_MS = Duration.ofDays(1).toMillis();

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final Sender bank = new Sender("bank");
  private final Sender shop = new Sender("shop");
  private final Receiver receiver = new Receiver();

  enum Mode {
    PULL,
    POP
  }

  /** The relay of one table. */
  private final class Sender {
    private final String origin;
    private OutboxLease lease;
    private long keepMs = KEEP_MS;
    private long sequence;
    private boolean running;

    Sender(String origin) {
      this.origin = origin;
      this.lease = new OutboxLease(origin, 1, "a");
    }

    void start(String source) {
      lease = new OutboxLease(source, lease.epoch() + 1, "a");
      sequence = get(fixture.broker.outboxes().claim(lease)).sequence();
      running = true;
      reconcile(List.of());
    }

    /** Starts on a backup that knows the batches up to a sequence. */
    void startRestored(long known) {
      String former = lease.source();
      start(former + "-restored");
      reconcile(
          List.of(
              new OutboxReconciliation.Loss(
                  OutboxReconciliation.Kind.SENDER, former, known, 1, 2, 0)));
    }

    void reconcile(List<OutboxReconciliation.Loss> losses) {
      get(
          fixture
              .broker
              .outboxes()
              .reconcile(
                  lease, new OutboxReconciliation(sequence, origin, keepMs, List.of(), losses)));
    }

    /** Returns the batch's sequence. */
    long send(String... ids) {
      List<SendRequest> messages = Stream.of(ids).map(id -> message(id).build()).toList();
      assertThat(
              get(
                  fixture
                      .broker
                      .outboxes()
                      .append(new OutboxBatch(lease, sequence, Bytes.utf8(ids[0]), messages))))
          .isInstanceOf(OutboxAppendResult.Stored.class);
      return sequence++;
    }
  }

  private record Backup(InboxCheckpoint checkpoint, List<String> credits) {}

  /** A listener whose list of credits is also its inbox. */
  private final class Receiver {
    private final FakeConnection connection = new FakeConnection("listener");
    private final List<String> credits = new ArrayList<>();
    private final List<String> deliveries = new ArrayList<>();
    private InboxCheckpoint checkpoint = new InboxCheckpoint(0, 0, 0, "");
    private Mode mode = Mode.PULL;
    private boolean running = true;

    void checkpoint(CheckpointRequest.Action action) {
      CheckpointResponse response =
          fixture
              .broker
              .offsets()
              .checkpoint(
                  new CheckpointRequest(
                      GROUP,
                      Set.of(QUEUE.topic()),
                      "broker-a",
                      "",
                      "db",
                      "one",
                      action,
                      checkpoint,
                      false,
                      0));
      assertThat(response.status()).isEqualTo(CheckpointResponse.Status.ACCEPTED);
      if (response.next().isPresent()) {
        checkpoint = response.next().get();
        checkpoint(CheckpointRequest.Action.POLL);
      }
    }

    Backup backUp() {
      checkpoint(CheckpointRequest.Action.WRITE);
      Backup backup = new Backup(checkpoint, List.copyOf(credits));
      checkpoint(CheckpointRequest.Action.WRITE);
      return backup;
    }

    void restore(Backup backup) {
      checkpoint = backup.checkpoint();
      credits.retainAll(backup.credits());
      deliveries.clear();
      checkpoint(CheckpointRequest.Action.RETURN);
    }

    void consume() {
      if (mode == Mode.POP) {
        PopFixture consumer = new PopFixture(fixture, GROUP, QUEUE.topic());
        List<PopFixture.Got> got = consumer.pop(32, 60_000);
        PopFixture.bodies(got).forEach(this::credit);
        if (!got.isEmpty()) {
          consumer.ackAll(got);
        }
        return;
      }
      try (PullAnswer answer =
          pull(fixture.broker.offsets().committed(GROUP, QUEUE, false).orElse(0))) {
        answer.messages().forEach(it -> credit(SampleMessages.textOf(it)));
        fixture.broker.offsets().commit(GROUP, QUEUE, answer.nextOffset());
      }
    }

    PullAnswer pull(long offset) {
      return get(fixture.pull(BrokerFixture.pull(connection, QUEUE, offset, 0, "*", GROUP)));
    }

    private void credit(String id) {
      deliveries.add(id);
      if (!credits.contains(id)) {
        credits.add(id);
      }
    }
  }

  @BeforeEach
  void start() {
    fixture.topic(QUEUE.topic(), 1);
    bank.start("bank");
    shop.start("shop");
    receiver.checkpoint(CheckpointRequest.Action.WRITE);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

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
          .hasMessageContaining("2 held messages");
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
    assertThat(fixture.storage.tables().names()).doesNotContain(HoldDecisionTable.TABLE);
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
    assertThat(events().decide(id, HoldDecision.all(Action.DISCARD))).isEqualTo(2);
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
    assertThat(events().decide(id, HoldDecision.all(Action.DISCARD))).isEqualTo(1);
    bank.start("bank");
    pass(8);

    assertThat(receiver.deliveries).containsExactly("a2");
    assertThat(event(RecoveryKind.RECEIVER_REWOUND).loss()).isEqualTo(Loss.UNKNOWN);
  }

  @Test
  void aDiscardDoesNotApplyToAMessageThatIsSentAgainWithItsDebit() {
    holdLostDebits("a1");
    events().decide(event(RecoveryKind.SENDER_REWOUND).id(), HoldDecision.all(Action.DISCARD));

    bank.send("a1");
    pass(4);

    assertThat(receiver.deliveries).containsExactly("a1");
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

  private static boolean beginsReplay(WriteBatch batch) {
    return batch.mutations().stream()
        .anyMatch(
            it -> it instanceof Mutation.Put put && put.key().startsWith(Bytes.utf8("replay@")));
  }

  @Test
  void aReaderThatIgnoresTheReturnCannotOvertakeAReleasedMessage() {
    holdLostDebits("a1");
    receiver.running = false;
    events().decide(event(RecoveryKind.SENDER_REWOUND).id(), HoldDecision.all(Action.RELEASE));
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

    events().decide(event(RecoveryKind.SENDER_REWOUND).id(), HoldDecision.all(Action.RELEASE));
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
  void aResizeWaitsForTheMessagesThatBlockTheirKeys() {
    Backup backup = receiver.backUp();
    shop.send("b1");
    bank.send("a1");
    pass(2);
    bank.running = false;
    receiver.restore(backup);
    pass(20);

    assertThat(
            QueueHoldRow.belowBlocking(
                fixture.storage.tables(), GROUP, QUEUE.topic(), Map.of(QUEUE, 2L)))
        .isEqualTo(Map.of(QUEUE, 1L));
  }

  /** Lets the sender lose messages that the group has not read. */
  private void holdLostDebits(String... ids) {
    bank.send(ids);
    bank.startRestored(0);
    pass(18);
  }

  private static HoldDecision decision(Action action, long expected, String... ids) {
    return new HoldDecision(
        action, Optional.empty(), Optional.of(GROUP), Set.of(ids), OptionalLong.of(expected));
  }

  private static Requests message(String id) {
    return Requests.to(QUEUE.topic())
        .queue(0)
        .body(id)
        .key(id)
        .property(PropertyNames.ORDERING_KEY, id.substring(0, 1));
  }

  private void pass(int seconds) {
    for (int second = 0; second < seconds; second++) {
      fixture.pass(Duration.ofSeconds(1));
      Stream.of(bank, shop).filter(it -> it.running).forEach(it -> it.reconcile(List.of()));
      if (receiver.running) {
        receiver.consume();
      }
    }
  }

  private RecoveryEvents events() {
    return BrokerAdmin.of(fixture.broker).recovery();
  }

  private RecoveryEvent event(RecoveryKind kind) {
    return assertThat(events().list()).filteredOn(it -> it.kind() == kind).singleElement().actual();
  }

  private Map<String, Reason> held(RecoveryKind kind) {
    Map<String, Reason> held = new HashMap<>();
    for (Optional<String> cursor = Optional.of(""); cursor.isPresent(); ) {
      RecoveryEvents.HoldPage page = events().held(event(kind).id(), cursor.get(), 500);
      page.messages()
          .forEach(
              it -> assertThat(held.put(it.message().messageId(), it.message().reason())).isNull());
      cursor = page.next();
    }
    assertThat(event(kind).heldMessages()).isEqualTo(held.size());
    return held;
  }
}
