package io.escrowmq.broker;

import static io.escrowmq.broker.PopFixture.bodies;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.topics.GroupRetentionPolicy;
import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.escrowmq.spi.protocol.SendServices.SentOnce;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A topic that is deleted and created again is a new topic. */
final class RecreatedTopicTest {

  private static final long HOUR_MS = 3_600_000;
  private static final QueueId QUEUE = new QueueId("t", 0);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void fillTopic() {
    fixture.topic("t", 2);
    send(0, "old");
    send(0, "old");
    send(1, "old");
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @ParameterizedTest
  @CsvSource({"1,false", "2,false", "4,false", "2,true", "0,false", "0,true"})
  void aNewGroupWithTheDefaultStartGetsTheFirstMessages(int queues, boolean restart) {
    for (int round = 0; round < 2; round++) {
      fixture.broker.topics().delete("t");
      if (restart) {
        fixture.restart();
      }
      if (queues > 0) { // otherwise the send creates the topic
        fixture.topic("t", queues);
      }
      long first = fixture.send(Requests.to("t").queue(0).body("a")).queueOffset();
      send(Math.max(0, queues - 1), "b");
      if (restart) {
        fixture.restart();
      }

      assertThat(pop("popping" + round)).containsExactlyInAnyOrder("a", "b");
      assertThat(fixture.broker.offsets().committed("pulling", QUEUE, true)).hasValue(first);
      subscribe("pushed" + round);
      assertThat(fixture.broker.offsets().committed("pushed" + round, QUEUE, false))
          .hasValue(first);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false,default,a b", "false,earliest,a b", "false,between,b",
    "true,default,a b", "true,earliest,a b", "true,between,a b"
  })
  void aStartPositionAppliesOnlyToAGroupThatIsNewToTheTopicsName(
      boolean oldGroup, String start, String expected) {
    if (oldGroup) {
      assertThat(pop("g")).hasSize(3);
    }
    recreate();
    send(0, "a");
    fixture.pass(Duration.ofSeconds(2));
    String now = Instant.ofEpochMilli(fixture.time.nowMs()).toString();
    send(0, "b");
    configure("g", GroupStartPosition.ATTRIBUTE, start.equals("between") ? now : start);

    assertThat(pop("g")).containsExactly(expected.split(" "));
  }

  @Test
  void noGroupSkipsTheBacklogOnceTheNewTopicHasLostAMessage() {
    fixture.broker.offsets().commit("popping", QUEUE, 1);
    fixture.broker.offsets().commit("pulling", QUEUE, 1);
    recreate();
    send(0, "expired");
    send(0, "a");
    StoreWrites.atomic(fixture.storage, new Mutation.Trim(QUEUE, 3));

    assertThat(pop("new")).containsExactly("a");
    assertThat(pop("popping")).containsExactly("a");
    assertThat(fixture.broker.offsets().committed("pulling", QUEUE, true)).hasValue(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void leasesAttemptsAndLagEndWithTheTopic(boolean restart) {
    PopFixture member = new PopFixture(fixture, "g", "t").ordered("first");
    List<PopFixture.Got> leased = member.pop(9, HOUR_MS);
    recreate();
    if (restart) {
      fixture.restart();
    }
    send(0, "a");

    assertThat(groups().statusesIn("t")).extracting(GroupStatus::lag).containsExactly(1L);
    assertThat(rows("pop-leases")).isEmpty();
    assertThat(member.ordered("second").pop(9, HOUR_MS))
        .singleElement()
        .matches(it -> it.body().equals("a") && it.reconsumeTimes() == 0);
    leased.forEach(member::ack);
    assertThat(groups().status("g").lag()).isOne();
  }

  @Test
  void aStoppedGroupThatKeepsItsMessagesKeepsThoseOfTheNewTopic() {
    configure("g", GroupRetentionPolicy.KEEP_UNFINISHED, "true");
    assertThat(pop("g")).hasSize(3);
    recreate();
    assertThat(groups().status("g").lag()).isZero();
    send(0, "a");
    fixture.restart();
    fixture.pass(Duration.ofDays(4));

    assertThat(groups().status("g").lag()).isOne();
    assertThat(pop("g")).containsExactly("a");
  }

  @Test
  void retriesDeadLettersAndOtherTopicsStayWithTheirGroup() {
    fixture.topic("other", 1);
    fixture.send("other", "x");
    subscribe("g");
    fixture.broker.offsets().commit("g", new QueueId("other", 0), 1);
    sendBack(fixture.messages(QUEUE).getFirst(), -1);
    sendBack(fixture.messages(QUEUE).getLast(), 1);
    recreate();
    fixture.pass(Duration.ofSeconds(2));

    assertThat(fixture.bodies("%DLQ%g", 0)).containsExactly("old");
    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("old");
    assertThat(fixture.broker.offsets().committed("g", new QueueId("other", 0), false)).hasValue(1);
  }

  @Test
  void delayedMessagesAndLossesEndWithTheTopic() {
    subscribe("g");
    fixture
        .broker
        .topics()
        .createOrUpdate(new TopicConfig("t", 2, 2, 6, 0, false, Map.of("reserve.time", "1")));
    fixture.pass(Duration.ofHours(2));
    assertThat(fixture.broker.operations().retention().deleted()).isNotEmpty();
    fixture.send(Requests.to("t").queue(0).property("DELAY", "1").body("delayed"));
    recreate();
    fixture.pass(Duration.ofMinutes(2));

    assertThat(fixture.broker.operations().retention().deleted()).isEmpty();
    assertThat(pop("g")).isEmpty();
  }

  /** A key belongs to its user, and a consumer may have applied the deleted message. */
  @Test
  void aUsedIdempotencyKeyIsRefusedAsForAnyOtherTopic() {
    assertThat(sendOnce("t")).isInstanceOf(SentOnce.Stored.class);
    recreate();
    fixture.topic("unused", 1);

    assertThat(List.of(sendOnce("t"), sendOnce("unused")))
        .hasOnlyElementsOfType(SentOnce.Deleted.class);
  }

  @Test
  void theStartCompletesADeletionOfAnEarlierRelease() {
    assertThat(pop("g")).hasSize(3);
    fixture.broker.close();
    StoreWrites.atomic(
        fixture.storage,
        new Mutation.Trim(QUEUE, 2),
        new Mutation.Trim(new QueueId("t", 1), 1),
        new Mutation.Delete("topics", Bytes.utf8("t")));
    fixture.restart();
    fixture.topic("t", 2);
    send(0, "a");

    assertThat(groups().statusesIn("t")).extracting(GroupStatus::lag).containsExactly(1L);
    assertThat(pop("new")).containsExactly("a");
  }

  @Test
  void theStartCompletesASecondDeletionDuringARollback() {
    recreate();
    send(0, "second");
    configure("g", GroupRetentionPolicy.KEEP_UNFINISHED, "true");
    assertThat(pop("g")).hasSize(1);
    fixture.broker.close();
    StoreWrites.atomic(
        fixture.storage,
        new Mutation.Trim(QUEUE, 3),
        new Mutation.Delete("topics", Bytes.utf8("t")));
    fixture.restart();
    fixture.topic("t", 2);
    send(0, "a");

    assertThat(pop("new")).containsExactly("a");
    assertThat(fixture.broker.offsets().committed("g", QUEUE, false)).hasValue(3);
  }

  @Test
  void aSendDuringTheCleanUpIsRetried() {
    assertThat(pop("g")).hasSize(3);
    List<ErrorCode> refusals = new ArrayList<>();
    fixture.storage.meanwhile(() -> {
      if (fixture.broker.topics().configured("t").isEmpty() && refusals.isEmpty()) {
        refusals.add(BrokerFixture.codeOf(() -> send(0, "early")));
      }
    });
    fixture.broker.topics().delete("t");
    send(0, "a");

    assertThat(refusals).containsExactly(ErrorCode.OVERLOADED);
    assertThat(pop("g")).containsExactly("a");
  }

  @Test
  void everyShardOfAClusterHasANewTopicAfterAFailover() {
    try (CatalogCluster cluster = new CatalogCluster(3)) {
      cluster.catalog().change(it -> it.put(CatalogKind.TOPIC, "t", TopicConfig.of("t", 2)));
      for (int shard = 0; shard < 3; shard++) {
        BrokerFixture.get(
            cluster.broker(shard).sending().send(Requests.to("t").queue(0).body("old").build()));
        cluster.broker(shard).offsets().commit("old", QUEUE, 1);
      }
      cluster.catalog().change(it -> it.remove(CatalogKind.TOPIC, "t"));
      cluster.stop(2);
      cluster.start(2);
      cluster.settle();
      cluster.catalog().change(it -> it.put(CatalogKind.TOPIC, "t", TopicConfig.of("t", 1)));
      cluster.settle();

      for (int shard = 0; shard < 3; shard++) {
        assertThat(cluster.broker(shard).offsets().committed("new", QUEUE, true)).hasValue(1);
        assertThat(cluster.broker(shard).offsets().committed("old", QUEUE, false)).isEmpty();
      }
    }
  }

  private void recreate() {
    fixture.broker.topics().delete("t");
    fixture.topic("t", 2);
  }

  private void send(int queue, String body) {
    fixture.send(Requests.to("t").queue(queue).body(body));
  }

  private SentOnce sendOnce(String topic) {
    return BrokerFixture.get(
        fixture.broker.sending().sendOnce(Requests.to(topic).body("x").build(), SendKey.of("k")));
  }

  private List<String> pop(String group) {
    return bodies(new PopFixture(fixture, group, "t").pop(9, HOUR_MS));
  }

  private void subscribe(String group) {
    Heartbeat heartbeat = BrokerFixture.consumer(group, group, "t", "*");
    fixture.broker.groups().heartbeat(new FakeConnection(group), heartbeat);
  }

  private void sendBack(Message message, int level) {
    String key = message.uniqueKey().orElse("");
    var request = new SendBackRequest("g", message.position(), key, level, OptionalInt.empty());
    BrokerFixture.get(fixture.broker.sending().sendBack(request));
  }

  private void configure(String group, String attribute, String value) {
    GroupConfig config = GroupConfig.of(group, 16).withAttributes(Map.of(attribute, value));
    fixture.broker.operations().groups().createOrUpdate(config);
  }

  private GroupAdmin groups() {
    return BrokerAdmin.of(fixture.broker).groups();
  }

  private List<TableRow> rows(String table) {
    return TableScan.all(fixture.storage.tables(), table);
  }
}
