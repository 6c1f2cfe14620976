package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.Heartbeat.ConsumeFrom;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class OffsetsTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void createTopic() {
    fixture.topic("orders", 1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void hasWrittenAnOffsetWhenTheCallReturns() {
    fixture.broker.offsets().commit("g", QUEUE, 5);
    assertThat(rows()).isEqualTo(1);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).hasValue(5);
    fixture.broker.offsets().commit("g", QUEUE, 3);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).hasValue(3);
  }

  @Test
  void collectsOffsetsThatComeWithPulls() {
    pullWithOffset(0);
    assertThat(rows()).isZero();
    pullWithOffset(7);
    pullWithOffset(-1);
    fixture.pass(Duration.ofMillis(100));
    assertThat(rows()).isEqualTo(1);
    assertThat(fixture.broker.offsets().committed("readers", QUEUE, false)).hasValue(7);
  }

  @Test
  void reportsNoOffsetThatACrashWouldTakeBack() {
    fixture.broker.offsets().commit("readers", QUEUE, 523);
    pullWithOffset(529);
    GroupProgress progress = fixture.broker.operations().groups().progress();
    assertThat(progress.of("readers")).containsEntry(QUEUE, 523L);
    assertThat(progress.all().get("readers")).containsEntry(QUEUE, 523L);

    assertThat(committed()).isEqualTo(529);
    fixture.storage.failWith(new StorageException.Closed());
    fixture.broker.close();
    fixture.storage.failWith(null);
    fixture.restart();
    assertThat(committed()).isEqualTo(529);
  }

  @Test
  void aDeposedLeaderDoesNotReportAnOffsetThatItCannotStore() {
    pullWithOffset(529);
    fixture.storage.failWith(new StorageException.Fenced("another member leads"));
    assertThatThrownBy(this::committed).hasMessageContaining("another member leads");

    fixture.storage.failWith(StorageException.fatal("the store is read-only", "Replace the disk."));
    assertThat(committed()).isEqualTo(529);
  }

  @Test
  void theFormerOwnerOfAQueueDoesNotUndoTheProgressOfTheNewOwner() {
    send(540);
    join("new");
    pullWithOffset("new", 529);

    commit("", 523);
    assertThat(committed()).as("before the former owner's heartbeat").isEqualTo(529);
    join("former");
    pullWithOffset("former", 523);
    pullWithOffset("former", 524);
    commit("former", 525);
    assertThat(committed()).isEqualTo(529);
  }

  @Test
  void aPushConsumersThreadsDoNotUndoEachOthersCommits() {
    send(540);
    join("only");
    pullWithOffset("only", 520);
    pullWithOffset("only", 529);
    commit("only", 523);
    assertThat(committed()).isEqualTo(529);

    commit("only", 540);
    pullWithOffset("only", 535);
    assertThat(committed()).isEqualTo(540);
  }

  @Test
  void seeksAndToolsMoveAnOffsetBack() {
    send(600);
    pullWithOffset("not a push consumer", 600);
    join("only");
    pullWithOffset("only", 529);
    commit("only", 529);
    assertThat(committed()).isEqualTo(529);
    commit("only", 100);
    assertThat(committed()).isEqualTo(100);
    fixture.broker.offsets().commit("readers", QUEUE, 50);
    commit("other", 60);
    assertThat(committed()).isEqualTo(60);
  }

  @Test
  void theOwnerOverwritesAFormerOwnersOffsetFromBeforeARestore() {
    send(10);
    join("former");
    join("owner");
    pullWithOffset("owner", 3);
    pullWithOffset("former", 100);
    commit("former", 100);

    commit("owner", 4);
    assertThat(committed()).isEqualTo(4);
  }

  @Test
  void theOwnerOverwritesAFormerOwnersOffsetFromBeforeAReset() {
    send(10);
    join("former");
    join("owner");
    pullWithOffset("former", 10);
    fixture.broker.operations().groups().progress().move("readers", Map.of(QUEUE, 0L));
    pullWithOffset("owner", 0);
    commit("owner", 1);
    commit("former", 10);

    commit("owner", 2);
    assertThat(committed()).isEqualTo(2);
  }

  private void send(int messages) {
    for (int i = 0; i < messages; i++) {
      fixture.send("orders", "m" + i);
    }
  }

  private void join(String clientId) {
    fixture
        .broker
        .groups()
        .heartbeat(
            new FakeConnection(clientId),
            BrokerFixture.consumer(clientId, "readers", "orders", "*"));
  }

  private void commit(String clientId, long offset) {
    fixture.broker.offsets().commit("readers", QUEUE, offset, clientId);
  }

  private long committed() {
    return fixture.broker.offsets().committed("readers", QUEUE, false).orElseThrow();
  }

  private void pullWithOffset(long offset) {
    pullWithOffset("", offset);
  }

  private void pullWithOffset(String clientId, long offset) {
    PullRequest plain = BrokerFixture.pull(new FakeConnection("c"), QUEUE, 0, 0);
    BrokerFixture.get(
            fixture.pull(
                new PullRequest(
                    plain.connection(),
                    clientId,
                    "readers",
                    QUEUE,
                    Math.max(0, offset),
                    32,
                    Integer.MAX_VALUE,
                    OptionalLong.of(offset),
                    0,
                    plain.subscription(),
                    0)))
        .close();
  }

  @Test
  void keepsOffsetsOverARestart() {
    fixture.broker.offsets().commit("g", QUEUE, 5);
    fixture.restart();
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).hasValue(5);
  }

  @Test
  void keepsOffsetsInMemoryWhileTheStoreRefuses() {
    fixture.storage.failWith(new StorageException.Full("no space"));
    assertThat(BrokerFixture.codeOf(() -> fixture.broker.offsets().commit("g", QUEUE, 6)))
        .isEqualTo(ErrorCode.STORE_FULL);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).hasValue(6);
    fixture.pass(Duration.ofSeconds(1));
    fixture.storage.failWith(null);
    fixture.pass(Duration.ofSeconds(1));
    assertThat(rows()).isEqualTo(1);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).hasValue(6);
    assertThat(fixture.broker.statistics()).containsEntry("background-errors-total", 1L);
  }

  @Test
  void writesManyOffsetsTogether() {
    fixture.topic("wide", 2_500);
    for (int queue = 0; queue < 2_500; queue++) {
      fixture.broker.offsets().commit("g", new QueueId("wide", queue), queue);
    }
    fixture.pass(Duration.ofMillis(100));
    fixture.restart();
    assertThat(fixture.broker.offsets().committed("g", new QueueId("wide", 2_499), false))
        .hasValue(2_499);
  }

  @Test
  void startsNewGroupsAtTheOldestMessage() {
    assertThat(fixture.broker.offsets().committed("g", QUEUE, true)).hasValue(0);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).isEmpty();
    fixture.send("orders", "a");
    assertThat(fixture.broker.offsets().committed("g", QUEUE, true)).hasValue(0);
    trim(1);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, true)).hasValue(1);
  }

  @Test
  void fixesTheStartOfNewGroupsOnOldQueues() {
    fixture.send("orders", "a");
    fixture.send("orders", "b");
    trim(1);
    FakeConnection connection = new FakeConnection("c");
    beat(connection, "last", ConsumeFrom.LAST_OFFSET);
    beat(connection, "first", ConsumeFrom.FIRST_OFFSET);
    fixture.send("orders", "c");
    assertThat(fixture.broker.offsets().committed("last", QUEUE, false)).hasValue(1);
    assertThat(fixture.broker.offsets().committed("first", QUEUE, false)).hasValue(1);
    fixture.restart();
    beat(connection, "last", ConsumeFrom.LAST_OFFSET);
    assertThat(fixture.broker.offsets().committed("last", QUEUE, false)).hasValue(1);
  }

  @Test
  void refusesImpossibleOffsets() {
    assertThat(BrokerFixture.codeOf(() -> fixture.broker.offsets().commit("g", QUEUE, -1)))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(BrokerFixture.codeOf(() -> fixture.broker.offsets().commit("a b", QUEUE, 1)))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    assertThat(
            BrokerFixture.codeOf(
                () -> fixture.broker.offsets().commit("g", new QueueId("nowhere", 0), 1)))
        .isEqualTo(ErrorCode.TOPIC_NOT_FOUND);
  }

  @Test
  void nobodyFillsTheStoreWithOffsetsOfQueuesThatNeverWere() {
    QueueId beyond = new QueueId("orders", 1);
    assertThat(BrokerFixture.codeOf(() -> fixture.broker.offsets().commit("g", beyond, 1)))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    fixture.topic("orders", 2);
    fixture.broker.offsets().commit("g", beyond, 1);
    fixture.topic("orders", 1);
    fixture.broker.offsets().commit("g", beyond, 2);
    assertThat(fixture.broker.offsets().committed("g", beyond, false)).hasValue(2);
  }

  @Test
  void findsOffsetsByTime() {
    long startMs = fixture.time.nowMs();
    for (int i = 0; i < 3; i++) {
      fixture.send("orders", "m" + i);
      fixture.pass(Duration.ofSeconds(10));
    }
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, startMs + 10_000, false)).isEqualTo(1);
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, startMs + 10_001, false)).isEqualTo(2);
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, startMs + 10_000, true)).isEqualTo(1);
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, startMs + 19_999, true)).isEqualTo(1);
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, startMs + 90_000, true)).isEqualTo(2);
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, startMs + 90_000, false)).isEqualTo(3);
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, 0, true)).isZero();
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, 0, false)).isZero();
    assertThat(fixture.broker.offsets().offsetAt(QUEUE, Long.MAX_VALUE, true)).isEqualTo(3);
  }

  @Test
  void tellsBoundsAndTheEarliestTime() {
    assertThat(fixture.broker.offsets().bounds(QUEUE)).isEqualTo(QueueBounds.EMPTY);
    assertThat(storedAtMs(0)).isEmpty();
    long startMs = fixture.time.nowMs();
    fixture.send("orders", "a");
    fixture.pass(Duration.ofSeconds(1));
    fixture.send("orders", "b");
    assertThat(storedAtMs(0)).containsExactly(startMs);
    trim(1);
    assertThat(storedAtMs(0)).isEmpty();
    assertThat(storedAtMs(1)).containsExactly(startMs + 1000);
    assertThat(fixture.broker.offsets().bounds(QUEUE)).isEqualTo(new QueueBounds(1, 2));
  }

  private List<Long> storedAtMs(long offset) {
    return fixture.broker.offsets().look(QUEUE, offset, 1).stream()
        .map(Message::storeTimeMs)
        .toList();
  }

  @Test
  void findsMessagesByAddressKeyAndId() {
    long position =
        fixture
            .send(Requests.to("orders").body("wanted").property("KEYS", "k1 k2").key("ID"))
            .positions()
            .getFirst();
    fixture.send(Requests.to("orders").body("other").property("KEYS", "k3"));
    Optional<Message> at = fixture.broker.offsets().at(position);
    assertThat(at).map(SampleMessages::textOf).contains("wanted");
    assertThat(fixture.broker.offsets().at(-1)).isEmpty();
    assertThat(find(MessageIndex.Field.KEY, "k2")).isEqualTo(1);
    assertThat(find(MessageIndex.Field.UNIQUE_ID, "ID")).isEqualTo(1);
    assertThat(find(MessageIndex.Field.KEY, "ID")).isZero();
  }

  private int find(MessageIndex.Field field, String value) {
    MessageIndex.Answer answer =
        fixture
            .broker
            .offsets()
            .find(
                new MessageIndex.Query(
                    "orders", field, value, 0, Long.MAX_VALUE, 100_000, Optional.empty()));
    return answer.messages().size();
  }

  private void beat(FakeConnection connection, String group, ConsumeFrom from) {
    fixture
        .broker
        .groups()
        .heartbeat(connection, BrokerFixture.consumer("id", group, from, "orders", "*"));
  }

  private void trim(long min) {
    BrokerFixture.get(fixture.storage.write(WriteBatch.of(new Mutation.Trim(QUEUE, min))));
  }

  @Test
  void forgetsAGroupWithMoreOffsetsThanABatchTakes() {
    for (int topic = 0; topic < 3; topic++) {
      List<Mutation> offsets = new ArrayList<>();
      for (int queue = 0; queue < 2_000; queue++) {
        offsets.add(GroupCursors.putOf("g", new QueueId("t" + topic, queue), 7));
      }
      fixture.storage.write(new WriteBatch(offsets, Optional.empty())).toCompletableFuture().join();
    }
    fixture.broker.operations().groups().delete("g", true);
    assertThat(rows()).isZero();
  }

  private int rows() {
    return TableScan.all(fixture.storage.tables(), GroupCursors.TABLE).size();
  }
}
