package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.forwarding.ForwardWriter;
import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.recovery.QuarantineDecision;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryEvents;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.checkpoints.CheckpointRequest;
import io.escrowmq.spi.protocol.checkpoints.InboxCheckpoint;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Version 1 has moved the rows of an intake in the home database to messages for shard 1, which is
 * in a second database, and home is restored. A message's key and body are its name.
 */
final class RestoredHomeIntakeTest {
  private static final String GROUP = "credits";
  private static final QueueId QUEUE = new QueueId("transfers", 0);

  @AutoClose private final CatalogCluster cluster = new CatalogCluster(3);
  private final List<ForwardedMessage> table = new ArrayList<>();
  private long lastId;
  private InboxCheckpoint checkpoint = new InboxCheckpoint(0, 0, 0, "");

  private record Backup(Storage store, List<ForwardedMessage> rows) {}

  @BeforeEach
  void start() {
    cluster.databases.putAll(Map.of(1, "second", 2, "third"));
    IntStream.range(0, 3).forEach(this::connect);
    place(1);
    checkpoint(CheckpointRequest.Action.WRITE);
    enqueue("kept", 0);
    move();
  }

  @Test
  void undoneTransactionsAreListedAndHeldWithoutAFurtherForward() {
    Backup backup = backUp();
    enqueue("lost", 0);
    enqueue("delayed", cluster.time().nowMs() + 60_000);
    move();
    assertThat(events().list()).isEmpty();

    restore(backup);
    assertThat(listed()).containsExactlyInAnyOrder("lost", "");
    assertThat(events().list()).anyMatch(it -> it.kind() == RecoveryKind.BROKER_REWOUND);

    cluster.stop(1);
    cluster.start(1);
    connect(1);
    cluster.pass(Duration.ofSeconds(70));
    enqueue("new", 0);
    move();
    assertThat(consume()).containsExactly("kept", "new");
    assertThat(senderEvent().held())
        .isEqualTo(Map.of(QuarantinedMessage.Reason.NO_TRANSACTION, 2L));
    assertThat(senderEvent().loss())
        .as("the messages that were stored at home are on no list")
        .isEqualTo(RecoveryEvent.Loss.UNKNOWN);
  }

  @Test
  void aRowInTheBackupIsDeliveredWhileAThirdDatabaseIsDown() {
    enqueue("waiting", 0);
    Backup backup = backUp();
    enqueue("lost", 0);
    move();
    restore(backup);
    assertThat(consume()).containsExactly("kept");

    cluster.unreadable.add(2);
    enqueue("new", 0);
    move();
    assertThat(consume()).startsWith("waiting").contains("new").doesNotContain("lost");
    cluster.unreadable.clear();
    assertThat(listed()).containsExactly("lost");
  }

  @Test
  void aRowThatMovesToAnotherShardLeavesTheList() {
    enqueue("waiting", 0);
    Backup backup = backUp();
    enqueue("lost", 0);
    move();
    restore(backup);

    // A row without an ordering key goes to any served shard of its topic.
    place(0, 1);
    table.replaceAll(it -> new ForwardedMessage(0, it.message(), 0));
    cluster.stop(1);
    move();
    cluster.start(1);
    connect(1);
    cluster.pass(Duration.ofSeconds(5));

    assertThat(cluster.storage(0).log().bounds(QUEUE).max()).isEqualTo(1);
    assertThat(listed()).containsExactly("lost");
  }

  @Test
  void theReturnOfTheOriginalDatabaseReleasesItsMessagesAndListsThoseOfTheRestore() {
    Backup backup = backUp();
    enqueue("original", 0);
    move();
    Backup original = backUp();
    restore(backup);
    enqueue("interim", 0);
    move();
    assertThat(listed()).containsExactly("original");

    restore(original);

    assertThat(listed()).containsExactly("interim");
    assertThat(consume()).containsExactly("kept", "original");
  }

  @Test
  void aSecondRestoreToAnEarlierBackupExtendsTheList() {
    Backup earlier = backUp();
    enqueue("first", 0);
    move();
    Backup later = backUp();
    enqueue("second", 0);
    move();
    restore(later);
    assertThat(listed()).containsExactly("second");

    restore(earlier);

    assertThat(listed()).containsExactlyInAnyOrder("first", "second");
  }

  @Test
  void expiredRecordsAreDeletedAndReportedAsAPeriod() {
    Backup backup = backUp();
    enqueue("old", 0);
    move();
    for (int hour = 0; hour < 74; hour++) {
      cluster.manual.advance(Duration.ofHours(1));
      cluster.pass(Duration.ofSeconds(1));
    }
    cluster.pass(Duration.ofMinutes(2));
    for (int shard : List.of(0, 1)) {
      assertThat(TableScan.all(cluster.storage(shard).tables(), "forward", Bytes.utf8("enqueued/")))
          .isEmpty();
    }

    restore(backup);

    assertThat(senderEvent().unrepairedPeriods()).isEqualTo(1);
  }

  @Test
  void aReceiverThatWasRestoredWithHomeWaitsUntilHomeIsCompared() {
    assertThat(consume()).containsExactly("kept");
    checkpoint(CheckpointRequest.Action.WRITE);
    InboxCheckpoint saved = checkpoint;
    Backup backup = backUp();
    enqueue("lost", 0);
    move();
    assertThat(consume()).containsExactly("lost");
    checkpoint(CheckpointRequest.Action.WRITE);

    // The application reaches the restored database before the servers are let in.
    cluster.unreadable.add(0);
    checkpoint = saved;
    checkpoint(CheckpointRequest.Action.RETURN);
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(consumeIfPossible()).doesNotContain("lost");
      cluster.pass(Duration.ofSeconds(10));
    }
    cluster.unreadable.clear();
    restore(backup);
    enqueue("new", 0);
    move();

    assertThat(consume()).contains("new").doesNotContain("lost");
    assertThat(senderEvent().held())
        .isEqualTo(Map.of(QuarantinedMessage.Reason.NO_TRANSACTION, 1L));
  }

  @Test
  void aReceiverThatWasRestoredAloneReadsItsMessagesAgain() {
    InboxCheckpoint saved = checkpoint;
    assertThat(consume()).containsExactly("kept");
    checkpoint(CheckpointRequest.Action.WRITE);

    checkpoint = saved;
    checkpoint(CheckpointRequest.Action.RETURN);
    cluster.pass(Duration.ofSeconds(3));

    assertThat(consume()).containsExactly("kept");
  }

  @Test
  void aDiscardedMessageWhoseDebitReturnsIsReported() {
    Backup backup = backUp();
    enqueue("original", 0);
    move();
    Backup original = backUp();
    restore(backup);
    assertThat(consume()).containsExactly("kept");
    discardAndClose(1);

    restore(original);

    assertThat(senderEvent().state()).isEqualTo(RecoveryEvent.State.NEEDS_ATTENTION);
    assertThat(senderEvent().unrepaired()).anyMatch(it -> it.reason().contains("was discarded"));
  }

  @Test
  void aRowThatIsMovedAgainAfterTheClosureIsDelivered() {
    enqueue("waiting", 0);
    Backup backup = backUp();
    move();
    restore(backup);
    assertThat(consume()).containsExactly("kept");
    discardAndClose(1);

    move();

    assertThat(consume()).containsExactly("waiting");
    assertThat(senderEvent().state()).isEqualTo(RecoveryEvent.State.CLOSED);
  }

  @Test
  void aRepeatedTransactionWithOtherContentIsDelivered() {
    Backup backup = backUp();
    enqueueDerived("undone");
    move();
    restore(backup);

    enqueueDerived("repeated");
    move();

    assertThat(consume()).containsExactly("kept", "repeated");
    assertThat(senderEvent().heldMessages()).isEqualTo(1);
  }

  @Test
  void aTargetWithALaterBackupThanHomeListsTheDifference() {
    Backup backup = backUp();
    enqueue("lost", 0);
    move();
    Storage target = cluster.backUp(1);
    enqueue("lost by both", 0);
    move();

    cluster.stop(1);
    restore(backup);
    enqueue("new", 0);
    move();
    cluster.pass(Duration.ofMinutes(2));
    cluster.start(1);
    cluster.restore(1, target);
    connect(1);
    cluster.pass(Duration.ofSeconds(3));

    // The fixture's backups have only tables, so the listed message has no keys.
    assertThat(senderEvent().unresolvedMessages()).isEqualTo(1);
    assertThat(consume()).containsExactly("new");
  }

  @Test
  void aStreamCountsADelayedMessageAfterTheReturnOfTheOriginalDatabase() {
    Backup backup = backUp();
    enqueue("delayed", cluster.time().nowMs() + 30_000);
    move();
    Backup original = backUp();
    restore(backup);
    restore(original);
    cluster.pass(Duration.ofSeconds(30));

    assertThat(countInStream()).containsExactly("kept", "delayed");
  }

  @Test
  void aStreamCountsARowOnceThroughTwoRestores() {
    enqueue("waiting", 0);
    List<Backup> backups = List.of(backUp(), backUp());
    move();
    for (Backup backup : backups) {
      restore(backup);
      move();
    }

    assertThat(countInStream()).containsExactly("kept", "waiting");
  }

  private List<String> countInStream() {
    StreamQuarantineTest.open(cluster.broker(1));
    return new StreamQuarantineTest.Task(() -> cluster.broker(1), 0).run();
  }

  private void discardAndClose(long count) {
    RecoveryEvents home = BrokerAdmin.of(cluster.broker(0)).recovery();
    String id = senderEvent().id();
    var discard =
        new QuarantineDecision(
            QuarantineDecision.Action.DISCARD,
            Optional.empty(),
            Optional.empty(),
            Set.of(),
            OptionalLong.of(count));
    assertThat(home.decide(id, discard)).isEqualTo(count);
    cluster.pass(Duration.ofSeconds(3));
    assertThat(home.close(id)).isPresent();
  }

  private void checkpoint(CheckpointRequest.Action action) {
    var request =
        new CheckpointRequest(
            GROUP,
            Set.of(QUEUE.topic()),
            "broker-1",
            "",
            "db",
            "one",
            action,
            checkpoint,
            false,
            0,
            "",
            CheckpointRequest.NO_REBUILDS);
    cluster
        .broker(1)
        .offsets()
        .checkpoint(request)
        .next()
        .ifPresent(next -> {
          checkpoint = next;
          checkpoint(CheckpointRequest.Action.POLL);
        });
  }

  /** A read that would withhold a message needs the decisions, which are on shard 0. */
  private List<String> consumeIfPossible() {
    try {
      return consume();
    } catch (BrokerException e) {
      assertThat(e).hasMessageContaining("unreadable");
      return List.of();
    }
  }

  private void place(Integer... shards) {
    TopicConfig topic = TopicConfig.of(QUEUE.topic(), 1);
    cluster.catalog().change(it -> it.put(CatalogKind.TOPIC, topic.name(), topic, Set.of(shards)));
    cluster.settle();
  }

  private void connect(int shard) {
    cluster.broker(shard).startForwarding();
  }

  private void enqueue(String name, long deliverAtMs) {
    enqueue(name, deliverAtMs, name, "%032X".formatted(++lastId));
  }

  /** A listener derives the same id whenever it processes its message. */
  private void enqueueDerived(String name) {
    enqueue(name, 0, "", "F0DE21ED" + "0".repeat(24));
  }

  private void enqueue(String name, long deliverAtMs, String keys, String id) {
    table.add(new ForwardedMessage(1, SampleMessages.indexed(QUEUE, name, keys, id), deliverAtMs));
  }

  private void move() {
    new ForwardWriter(cluster.storage(0), cluster.time().nowMs()).moveFromHome(table);
    table.clear();
    cluster.pass(Duration.ofSeconds(3));
  }

  private Backup backUp() {
    return new Backup(cluster.backUp(0), List.copyOf(table));
  }

  private void restore(Backup backup) {
    table.clear();
    table.addAll(backup.rows());
    cluster.restore(0, backup.store());
    connect(0);
    cluster.pass(Duration.ofSeconds(3));
  }

  private RecoveryEvents events() {
    return BrokerAdmin.of(cluster.broker(1)).recovery();
  }

  private RecoveryEvent senderEvent() {
    return assertThat(events().list())
        .filteredOn(it -> it.kind() == RecoveryKind.SENDER_REWOUND)
        .singleElement()
        .actual();
  }

  private List<String> listed() {
    return events().list().stream()
        .filter(it -> it.kind() == RecoveryKind.SENDER_REWOUND)
        .flatMap(it -> events().messages(it.id(), "", 100).messages().stream())
        .map(it -> it.message().keys())
        .toList();
  }

  private List<String> consume() {
    MessageBroker broker = cluster.broker(1);
    long offset = broker.offsets().committed(GROUP, QUEUE, false).orElse(0);
    try (PullAnswer answer =
        get(
            broker
                .consuming()
                .pull(
                    BrokerFixture.pull(
                        new FakeConnection("listener"), QUEUE, offset, 0, "*", GROUP)))) {
      broker.offsets().commit(GROUP, QUEUE, answer.nextOffset());
      return answer.status() == PullAnswer.Status.OFFSET_MOVED
          ? consume()
          : answer.messages().stream().map(SampleMessages::textOf).toList();
    }
  }
}
