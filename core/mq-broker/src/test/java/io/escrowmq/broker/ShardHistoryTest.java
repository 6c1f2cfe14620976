package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.PopServices;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.QueueStride;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.protocol.positions.PositionServices;
import io.escrowmq.spi.protocol.positions.StoreIdentity;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import io.escrowmq.tx.RandomBytesSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Shard 1 has 5 messages at its backup, loses 10, and stores 12 new ones. No engine notices. */
final class ShardHistoryTest {
  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final String GROUP = "readers";

  @AutoClose
  private final CatalogCluster cluster = new CatalogCluster(2, BrokerSettings.DEFAULT, true);

  private final FakeConnection connection = new FakeConnection("consumer");
  private Storage backup;
  private String before;
  private String group = GROUP;

  @BeforeEach
  void backUp() {
    cluster.settle();
    send(5);
    broker().offsets().commit(GROUP, ORDERS, 3);
    backup = cluster.backUp(1);
    for (Message message : broker().offsets().look(ORDERS, 0, 5)) {
      StoreWrites.atomic(backup, new Mutation.Append(ORDERS, message));
    }
    send(10);
    before = positions().incarnation();
  }

  @Test
  void restartsKeepTheIdsAndEveryPosition() {
    StoreIdentity first = positions().identity();
    restart();
    send(3);
    restart();

    assertThat(push(15)).isEqualTo("FOUND 18");
    assertThat(correction(GROUP, 15, before)).isEmpty();
    assertThat(events()).isEmpty();
    assertThat(positions().identity().shardId()).isEqualTo(first.shardId());
    StoreIdentity other = cluster.broker(0).offsets().positions().identity();
    assertThat(other.clusterId()).isEqualTo(first.clusterId());
    assertThat(other.shardId()).isNotEqualTo(first.shardId());
  }

  @Test
  void theWritesOfAnEarlierReleaseAndAnOwnerWithASlowClockAreNoRewind() {
    Message message = broker().offsets().look(ORDERS, 0, 1).getFirst();
    cluster.stop(1);
    StoreWrites.atomic(cluster.storage(1), new Mutation.Append(ORDERS, message));
    cluster.manual.stepWallTo(cluster.time().nowMs() - 60_000);
    cluster.start(1);
    cluster.settle();

    assertThat(push(16)).isEqualTo("OFFSET_MOVED 3");
    assertThat(correction(GROUP, 16, before)).hasValue(3);
    assertThat(events()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLostPositionReturnsOnlyItsOwnConsumer(boolean wholeIncarnationLost) {
    if (wholeIncarnationLost) {
      restart();
      before = positions().incarnation();
    }
    restore();
    restart();

    assertThat(correction(GROUP, 15, before)).hasValue(3);
    assertThat(correction("broadcast", 15, before)).hasValue(5);
    assertThat(events())
        .extracting(RecoveryEvent::kind)
        .containsExactly(RecoveryKind.BROKER_REWOUND);
    assertThat(pull(15, OptionalLong.empty())).as("a seek").isEqualTo("FOUND 17");
  }

  @Test
  void aPositionOfAnotherShardOrBeyondTheHistoryProvesNothing() {
    String foreign = cluster.broker(0).offsets().positions().incarnation();
    var runtime =
        new BrokerRuntime(cluster.time(), new ManualScheduler(cluster.manual), Runnable::run);
    for (int i = 0; i < ShardHistory.MAX_INCARNATIONS; i++) {
      ShardHistory.open(cluster.storage(1), runtime, RandomBytesSource.system()).close();
    }
    restart();

    assertThat(correction(GROUP, 15, before)).hasValue(3);
    assertThat(correction(GROUP, 15, foreign)).hasValue(3);
    assertThat(events()).isEmpty();
  }

  @Test
  void aValidPositionReturnsIfNoStoredOffsetFollowsItsSendBack() {
    restore();

    assertThat(correctionAfterSendBack(GROUP, 2)).isEmpty();
    assertThat(correctionAfterSendBack(GROUP, 3)).hasValue(3);
    assertThat(correctionAfterSendBack("started-after-the-backup", 2)).hasValue(0);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aRecordedRewindReturnsAPushConsumerWhoseSendBacksMayBeLost(int shard) {
    Storage marked = shard == 0 ? cluster.storage(0) : backup;
    StoreRewind rewind = StoreRewind.atEndOf(marked.log(), 1, cluster.time().nowMs());
    StoreWrites.inChunks(marked, List.copyOf(RewindRows.encode(rewind)));
    restore();

    assertThat(push(5)).isEqualTo("OFFSET_MOVED 3");
    assertThat(push(3)).isEqualTo("FOUND 17");
  }

  @Test
  void aRecordedRewindReturnsAPushConsumerThatStartedAfterTheBackup() {
    StoreRewind rewind = StoreRewind.atEndOf(backup.log(), 1, cluster.time().nowMs());
    StoreWrites.inChunks(backup, List.copyOf(RewindRows.encode(rewind)));
    restore();
    group = "started-after-the-backup";

    assertThat(push(5)).isEqualTo("OFFSET_MOVED 0");
    assertThat(push(15)).isEqualTo("OFFSET_MOVED 0");
    assertThat(push(0)).isEqualTo("FOUND 17");
  }

  @Test
  void aPushConsumerReturnsAndMaySeekAfterwards() {
    restore();

    assertThat(codeOf(() -> broker().offsets().commit(GROUP, ORDERS, 15, "")))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(push(15)).isEqualTo("OFFSET_MOVED 3");
    assertThat(events()).hasSize(1);
    assertThat(push(3)).isEqualTo("FOUND 17");
    send(3);
    assertThat(push(19)).isEqualTo("FOUND 20");
  }

  @Test
  void aPushConsumerReturnsAfterARestoreToBeforeTheShardsFirstOpening() {
    backup =
        InMemoryStorage.openInline(
            StorageSettings.defaults(Path.of("unused")),
            new StorageContext(cluster.time(), Disk.real()));
    restore();

    assertThat(push(10)).isEqualTo("OFFSET_MOVED 0");
    assertThat(events()).hasSize(1);
    assertThat(push(0)).isEqualTo("FOUND 12");
  }

  @Test
  void aGroupWithoutPushConsumersCommitsAnyOffsetOnceClientsHaveReconnected() {
    restart();
    send(3);
    cluster.manual.advance(Duration.ofMinutes(16));

    broker().offsets().commit(GROUP, ORDERS, 18, "");

    assertThat(broker().offsets().committed(GROUP, ORDERS, false)).hasValue(18);
  }

  @Test
  void aLatePushConsumerCannotCommitALostOffsetBeforeItsHeartbeat() {
    restore();
    join(connection, "other");
    broker().offsets().commit(GROUP, new QueueId(TopicNames.retryOf(GROUP), 0), 0);
    restart();
    cluster.manual.advance(Duration.ofMinutes(16));

    assertThat(codeOf(() -> broker().offsets().commit(GROUP, ORDERS, 15, "")))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
  }

  @Test
  void aPushConsumerReturnsAfterTheRestoredShardHasChangedItsOwner() {
    restore();
    restart();
    assertThat(push(15)).isEqualTo("OFFSET_MOVED 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "late"})
  void aPushConsumerReturnsAlthoughAnotherMemberHasFetchedPastIt(String late) {
    restore();
    assertThat(pushAsNewMember("early", 3)).isEqualTo("FOUND 17");
    if (!late.isEmpty()) {
      join(connection, late);
    }

    assertThat(pull(connection, late, 15, OptionalLong.of(15))).isEqualTo("OFFSET_MOVED 3");
    assertThat(codeOf(() -> broker().offsets().commit(GROUP, ORDERS, 15, late)))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(broker().offsets().committed(GROUP, ORDERS, false)).hasValue(3);
  }

  @Test
  void aMemberKeepsItsPositionAcrossItsFirstHeartbeatAndAReconnection() {
    restart();
    send(2);
    assertThat(push(15)).isEqualTo("FOUND 17");
    send(2);
    assertThat(pushAsNewMember("early", 15)).isEqualTo("FOUND 19");
    join(connection, "late");

    assertThat(pull(connection, "late", 17, OptionalLong.of(17))).isEqualTo("FOUND 19");
    send(1);
    assertThat(pull(new FakeConnection("next"), "", 19, OptionalLong.of(19))).isEqualTo("FOUND 20");
    assertThat(events()).isEmpty();
  }

  @Test
  void aRewindThatAnotherShardRecordsLaterReturnsPullConsumers() {
    StoreRewind rewind = StoreRewind.atEndOf(cluster.storage(0).log(), 1, cluster.time().nowMs());
    restore();
    StoreWrites.inChunks(cluster.storage(0), List.copyOf(RewindRows.encode(rewind)));

    assertThat(pull(15, OptionalLong.empty())).isEqualTo("OFFSET_MOVED 3");
  }

  @Test
  void aShardThatIsUnreadableSinceTheOpeningMayHaveRecordedARewind() {
    cluster.unreadable.add(0);
    restore();

    assertThat(pull(15, OptionalLong.empty())).isEqualTo("OFFSET_MOVED 3");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRewindOrOutageOfAnotherDatabaseReturnsNoPullConsumer(boolean down) {
    cluster.databases.put(1, "second");
    StoreRewind rewind = StoreRewind.atEndOf(cluster.storage(0).log(), 1, cluster.time().nowMs());
    StoreWrites.inChunks(cluster.storage(0), List.copyOf(RewindRows.encode(rewind)));
    cluster.unreadable.addAll(down ? List.of(0) : List.of());
    restart();
    send(2);

    assertThat(pull(16, OptionalLong.empty())).isEqualTo("FOUND 17");
  }

  @Test
  void aReceiptOfALostMessageDoesNotAcknowledgeTheNewOne() {
    Delivery stale = pop().getLast();
    restore();
    PopServices popping = broker().consuming().popping();

    assertThat(get(popping.ack(GROUP, List.of(stale)))).containsExactly(Delivery.Outcome.UNKNOWN);
    assertThat(pop()).hasSize(14);
    assertThat(get(popping.ack(GROUP, List.of(stale)))).containsExactly(Delivery.Outcome.STALE);
  }

  private List<Delivery> pop() {
    var request =
        new PopRequest(
            connection,
            GROUP,
            ORDERS.topic(),
            0,
            QueueStride.ALL,
            32,
            60_000,
            0,
            Optional.empty(),
            false,
            "");
    try (PopAnswer answer = get(broker().consuming().popping().pop(request))) {
      return answer.messages().stream().map(it -> Delivery.of(it, answer.lease())).toList();
    }
  }

  private void restore() {
    cluster.settle();
    cluster.restore(1, backup);
    cluster.settle();
    send(12);
  }

  private void restart() {
    cluster.settle();
    cluster.stop(1);
    cluster.start(1);
    cluster.settle();
  }

  private void send(int count) {
    for (int i = 0; i < count; i++) {
      get(broker().sending().send(Requests.to(ORDERS.topic()).queue(0).body("m").build()));
    }
  }

  private String push(long offset) {
    return pull(offset, OptionalLong.of(offset));
  }

  private void join(FakeConnection from, String clientId) {
    broker().groups().heartbeat(from, BrokerFixture.consumer(clientId, GROUP, ORDERS.topic(), "*"));
  }

  private String pushAsNewMember(String clientId, long offset) {
    FakeConnection from = new FakeConnection(clientId + "'s connection");
    join(from, clientId);
    return pull(from, clientId, offset, OptionalLong.of(offset));
  }

  private String pull(long offset, OptionalLong commit) {
    return pull(connection, "", offset, commit);
  }

  private String pull(FakeConnection from, String clientId, long offset, OptionalLong commit) {
    var all = BrokerFixture.pull(from, ORDERS, 0, 0).subscription();
    var request =
        new PullRequest(
            from, clientId, group, ORDERS, offset, 32, Integer.MAX_VALUE, commit, 0, all, 0);
    try (PullAnswer answer = get(broker().consuming().pull(request))) {
      return answer.status() + " " + answer.nextOffset();
    }
  }

  private OptionalLong correction(String group, long offset, String incarnation) {
    return positions()
        .correction(new ConsumerPosition("light", group, ORDERS, offset, incarnation));
  }

  private OptionalLong correctionAfterSendBack(String group, long offset) {
    return positions()
        .correction(new ConsumerPosition("light", group, ORDERS, 5, before, offset + 1));
  }

  private List<RecoveryEvent> events() {
    return BrokerAdmin.of(broker()).recovery().list();
  }

  private PositionServices positions() {
    return broker().offsets().positions();
  }

  private MessageBroker broker() {
    return cluster.broker(1);
  }
}
