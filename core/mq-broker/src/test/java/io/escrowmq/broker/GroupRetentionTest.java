package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.blocks.BlockQueue;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.RetentionReport.Unread;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionGuard;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The messages that the group "g" keeps in the topic "t", beyond the store's three days. */
final class GroupRetentionTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final QueueId RETRIES = new QueueId("%RETRY%g", 0);
  private static final Map<String, String> KEEP = Map.of();
  private static final Map<String, String> EXPIRE = Map.of("keep.unfinished", "false");
  private static final int DEAD = -1;

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void onlyTheUnfinishedRangeLeavesTheEngineAndIsDeletedOnceFinished() {
    prepare(KEEP, Map.of());
    fixture
        .broker
        .operations()
        .groups()
        .createOrUpdate(GroupConfig.of("other", 1).withAttributes(EXPIRE));
    fixture.broker.offsets().commit("other", QUEUE, 0);
    commit(QUEUE, 1);
    assertThat(fixture.storage.tables().names()).contains(RetentionGuard.TABLE);

    passDays(4);
    assertThat(report().deleted())
        .extracting(Unread::consumerGroup, Unread::messages)
        .containsExactly(tuple("other", 1L));
    storeMarkerOfEarlierReleases();
    fixture.restart();
    passDays(6);

    assertThat(stored("t")).isEqualTo(new QueueBounds(1, 3));
    assertThat(fixture.storage.log().bounds(QUEUE).size()).isZero();
    assertThat(fixture.broker.statistics()).containsEntry("block-messages", 2L);
    assertThat(report().endangered()).extracting(Unread::consumerGroup).doesNotContain("g");
    assertThat(fixture.broker.offsets().oldestDeliverableAge("g", Set.of("t")).toDays())
        .isEqualTo(10);

    PopFixture consumer = new PopFixture(fixture, "g", "t");
    List<PopFixture.Got> received = consumer.pop(9, 60_000);
    assertThat(PopFixture.bodies(received)).containsExactly("b", "c");
    consumer.ack(received.getLast());
    passDays(1);
    received = consumer.pop(9, 60_000);
    assertThat(PopFixture.bodies(received)).containsExactly("b");
    consumer.ackAll(received);
    passDays(1);
    assertThat(stored("t").size()).isZero();
    assertThat(fixture.broker.statistics()).containsEntry("block-messages", 0L);
  }

  private void storeMarkerOfEarlierReleases() {
    Bytes key =
        BlockQueue.keyOf(
            new QueueId(
                "messages that groups keep (keep.unfinished, dead.letter.reserve.time)", 0));
    StoreWrites.atomic(
        fixture.storage, new Mutation.Put("block-queues", key, Bytes.wrap(new byte[] {2})));
  }

  @Test
  void aQueueWithoutAnOffsetIsKeptWhole() {
    prepare(KEEP, Map.of());
    fixture.topic("t", 2);
    commit(new QueueId("t", 1), 0);
    passDays(4);
    assertThat(stored("t")).isEqualTo(new QueueBounds(0, 3));
  }

  @Test
  void aGroupKeepsATopicInWhichItsStoppedMemberNeverCommitted() {
    prepare(KEEP, Map.of());
    fixture.broker.groups().connectionClosed(subscribe());

    passDays(4);

    assertThat(stored("t")).isEqualTo(new QueueBounds(0, 3));
  }

  @Test
  void aShardThatTheGroupHasNeverReadReportsAndDeliversItsKeptMessages() {
    try (var cluster = new CatalogCluster(2)) {
      cluster.settle();
      for (MessageBroker broker : List.of(cluster.broker(0), cluster.broker(1))) {
        broker.topics().createOrUpdate(TopicConfig.of("t", 1));
        broker.operations().groups().createOrUpdate(GroupConfig.of("g", 1).withAttributes(KEEP));
      }
      cluster.broker(0).offsets().commit("g", QUEUE, 0);
      MessageBroker unread = cluster.broker(1);
      BrokerFixture.get(unread.sending().send(Requests.to("t").body("a").build()));
      passDays(cluster, 5);
      assertThat(unread.statistics()).containsEntry("block-messages", 1L);
      long lag = BrokerAdmin.of(unread).groups().status("g").lag();

      unread
          .groups()
          .heartbeat(new FakeConnection("c"), BrokerFixture.consumer("c", "g", "t", "*"));

      assertThat(unread.offsets().committed("g", QUEUE, true)).hasValue(0);
      assertThat(lag).isOne();
    }
  }

  @Test
  void deletingTheOffsetsOfAnUnsubscribedTopicEndsItsKeeping() {
    prepare(KEEP, Map.of());
    fixture.topic("t2", 1);
    fixture.send("t2", "other");
    assertThat(new PopFixture(fixture, "g", "t2").pop(1, 60_000)).hasSize(1);
    GroupAdmin admin = BrokerAdmin.of(fixture.broker).groups();
    FakeConnection member = subscribe();
    assertThatThrownBy(() -> admin.deleteOffsets("g", "t", true))
        .hasMessageContaining("still reads");
    fixture.broker.groups().connectionClosed(member);
    PopFixture consumer = new PopFixture(fixture, "g", "t");
    assertThat(consumer.pop(1, 60_000)).hasSize(1);
    assertThatThrownBy(() -> admin.deleteOffsets("g", "t", false))
        .hasMessageContaining("still reads");
    passDays(4);

    admin.deleteOffsets("g", "t", false);
    passDays(1);

    assertThat(stored("t").size()).isZero();
    assertThat(stored("t2").size()).isOne();
    assertThat(consumer.committed()).isEqualTo(-1);
    fixture.send("t", "d");
    assertThat(PopFixture.bodies(consumer.pop(9, 60_000))).containsExactly("d");
  }

  @ParameterizedTest
  @CsvSource({
    "reserve.time,24,0",
    "reserve.time,72,0",
    "reserve.time,96,0",
    "retention.bytes,2000000,3"
  })
  void onlyALimitThatTheTopicStatesWins(String attribute, String value, long remaining) {
    prepare(KEEP, Map.of(attribute, value));
    commit(QUEUE, 0);
    passDays(5);
    assertThat(stored("t").size()).isEqualTo(remaining);
    assertThat(report().deleted().stream().mapToLong(Unread::messages).sum())
        .isEqualTo(3 - remaining);
  }

  @Test
  void retriesAndOpenDeadLettersOfAKeepingGroupOutliveTheirOriginals() {
    prepare(KEEP, Map.of());
    fail(1, DEAD, DEAD);
    resend(0);
    passDays(10);
    assertThat(stored("t").size()).isZero();
    assertThat(stored("%RETRY%g")).isEqualTo(new QueueBounds(0, 2));
    assertThat(stored("%DLQ%g")).isEqualTo(new QueueBounds(1, 2));
    assertThat(fixture.broker.offsets().oldestDeliverableAge("g", Set.of("t")).toDays())
        .isGreaterThanOrEqualTo(10);

    resend(1);
    commit(RETRIES, 3);
    passDays(4);
    assertThat(stored("%RETRY%g").size()).isZero();
    assertThat(stored("%DLQ%g").size()).isZero();
    assertThat(report().deleted()).isEmpty();
  }

  @Test
  void theCopiesOfAnyGroupLiveAsLongAsTheirOriginals() {
    prepare(EXPIRE, Map.of("reserve.time", "240"));
    fail(1, 1, DEAD);
    commit(RETRIES, 1);
    passDays(5);
    assertThat(report().endangered()).isEmpty();
    passDays(4);
    assertThat(report().endangered()).containsExactly(new Unread("g", "%RETRY%g", 1, 0));
    assertThat(stored("%RETRY%g")).isEqualTo(new QueueBounds(1, 2));
    assertThat(stored("%DLQ%g").size()).isOne();

    passDays(3);
    assertThat(report().deleted())
        .extracting(Unread::topic, Unread::messages)
        .containsExactlyInAnyOrder(tuple("%RETRY%g", 1L), tuple("%DLQ%g", 1L));
  }

  @Test
  void aLetterStaysOpenAfterAHandlerThatMayOnlyLogIt() {
    prepare(KEEP, Map.of());
    fail(DEAD, DEAD);
    var handler = new PopFixture(fixture, "g-dead-letters", "%DLQ%g");
    handler.ackAll(handler.pop(1, 60_000));
    handler.ackAll(handler.pop(1, 60_000));
    passDays(4);

    assertThat(stored("%DLQ%g").size()).isEqualTo(2);
  }

  @Test
  void aTopicKeepsItsMessagesForItsFirstGroup() {
    prepare(KEEP, Map.of());
    passDays(7);
    fixture.restart();
    passDays(7);

    var consumer = new PopFixture(fixture, "g", "t");
    List<PopFixture.Got> received = consumer.pop(9, 60_000);
    assertThat(PopFixture.bodies(received)).containsExactly("a", "b", "c");
    consumer.ackAll(received);
    passDays(1);
    assertThat(stored("t").size()).isZero();
  }

  @Test
  void aTopicThatHasLostAMessageStillWaitsForItsFirstGroup() {
    prepare(KEEP, Map.of());
    StoreWrites.atomic(fixture.storage, new Mutation.Trim(QUEUE, 3));
    SendReceipt half =
        fixture.send(
            Requests.to("t")
                .body("paid")
                .key("K")
                .property("TRAN_MSG", "true")
                .property("PGROUP", "producers")
                .systemFlag(MessageFormat.FLAG_TRANSACTION_PREPARED));
    var handle = new TransactionHandle(half.queueOffset(), half.positions().getFirst());
    var commit = new EndRequest(handle, "producers", "client", "", Decision.COMMIT, false, true);
    BrokerFixture.get(fixture.broker.sending().transactions().end(commit));
    passDays(7);

    assertThat(fixture.bodies("t", 0)).containsExactly("paid");
  }

  @Test
  void aBroadcastingConsumerEndsTheWaitOnlyAfterAnHourAndOnlyWhileItRuns() {
    prepare(KEEP, Map.of());
    passDays(4);
    FakeConnection visitor = new FakeConnection("visitor");
    broadcast(visitor, 30);
    fixture.broker.groups().connectionClosed(visitor);
    passDays(1);
    FakeConnection cache = new FakeConnection("cache");
    broadcast(cache, 45);
    assertThat(stored("t").size()).isEqualTo(3);

    broadcast(cache, 20);
    assertThat(stored("t").size()).isZero();

    fixture.broker.groups().connectionClosed(cache);
    fixture.send("t", "d");
    passDays(4);
    assertThat(fixture.bodies("t", 0)).containsExactly("d");
  }

  private void broadcast(FakeConnection connection, int minutes) {
    var member =
        new Heartbeat.Consumer(
            "all",
            Heartbeat.ConsumeType.PASSIVELY,
            Heartbeat.MessageModel.BROADCASTING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(new Subscription("t", Subscription.TAG, "*", 0)));
    for (int i = 0; i < minutes; i++) {
      fixture
          .broker
          .groups()
          .heartbeat(connection, new Heartbeat(connection.id(), Set.of(), List.of(member)));
      fixture.pass(Duration.ofMinutes(1));
    }
  }

  @Test
  void aRecreatedTopicWaitsForItsFirstGroupAgain() {
    prepare(KEEP, Map.of());
    commit(QUEUE, 3);
    passDays(4);
    fixture.broker.topics().delete("t");

    prepare(KEEP, Map.of());
    passDays(4);

    assertThat(stored("t").size()).isEqualTo(3);
  }

  @Test
  void tracesWaitForNoGroup() {
    fixture.topic(TopicNames.TRACE, 1);
    fixture.send(TopicNames.TRACE, "trace");

    passDays(4);

    assertThat(stored(TopicNames.TRACE).size()).isZero();
  }

  @Test
  void aPullConsumerKeepsMessagesOnlyIfItAsksForItsOffsets() {
    prepare(KEEP, Map.of());
    fixture.topic("own-offsets", 1);
    fixture.send("own-offsets", "x");
    var member =
        new Heartbeat.Consumer(
            "g",
            Heartbeat.ConsumeType.ACTIVELY,
            Heartbeat.MessageModel.CLUSTERING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(
                new Subscription("t", Subscription.TAG, "*", 0),
                new Subscription("own-offsets", Subscription.TAG, "*", 0)));
    var heartbeat = new Heartbeat("c", Set.of(), List.of(member));
    fixture.broker.groups().heartbeat(new FakeConnection("c"), heartbeat);
    assertThat(fixture.broker.offsets().committed("g", QUEUE, true)).hasValue(0);

    for (int day = 0; day < 4; day++) {
      fixture.time.advance(Duration.ofDays(1));
      fixture.broker.groups().heartbeat(new FakeConnection("c"), heartbeat);
      fixture.pass(Duration.ofSeconds(90));
    }

    assertThat(stored("t").size()).isEqualTo(3);
    assertThat(stored("own-offsets").size()).isZero();
  }

  @Test
  void onlyAnExplicitValueEndsTheKeeping() {
    prepare(KEEP, Map.of());
    commit(QUEUE, 0);
    passDays(4);
    assertThat(stored("t").size()).isEqualTo(3);
    configure(fixture, Map.of("keep.unfinished", "false"));
    passDays(1);
    assertThat(report().deleted()).extracting(Unread::messages).containsExactly(3L);
  }

  @Test
  void aMemberDecidesOnlyForTheGroupThatItCreates() {
    configure(fixture, Map.of());
    for (String group : List.of("g", "new")) {
      var member =
          new Heartbeat.Consumer(
              group,
              Heartbeat.ConsumeType.PASSIVELY,
              Heartbeat.MessageModel.CLUSTERING,
              Heartbeat.ConsumeFrom.FIRST_OFFSET,
              Set.of(),
              true);
      fixture
          .broker
          .groups()
          .heartbeat(new FakeConnection(group), new Heartbeat(group, Set.of(), List.of(member)));
    }
    fixture.restart();
    assertThat(fixture.broker.operations().groups().find("g").orElseThrow().attributes()).isEmpty();
    assertThat(fixture.broker.operations().groups().find("new").orElseThrow().attributes())
        .isEqualTo(EXPIRE);
  }

  @Test
  void aSettingThatCannotBeHonouredIsRefused() {
    assertThatThrownBy(() -> configure(fixture, Map.of("keep.unfinished", "yes")))
        .hasMessageContaining("keep.unfinished=yes");
    try (var limited =
        new BrokerFixture(BrokerSettings.DEFAULT, Set.of(Capability.PUSH_NOTIFICATIONS))) {
      assertThatThrownBy(() -> configure(limited, Map.of("keep.unfinished", "true")))
          .hasMessageContaining("RETENTION_GUARD");
    }
  }

  private FakeConnection subscribe() {
    var connection = new FakeConnection("c");
    fixture
        .broker
        .groups()
        .heartbeat(
            connection,
            BrokerFixture.consumer("c", "g", Heartbeat.ConsumeFrom.FIRST_OFFSET, "t", "*"));
    return connection;
  }

  private void prepare(Map<String, String> ofGroup, Map<String, String> ofTopic) {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("t", 1, 1, TopicConfig.READ | TopicConfig.WRITE, 0, false, ofTopic));
    configure(fixture, ofGroup);
    List.of("a", "b", "c").forEach(body -> fixture.send("t", body));
  }

  private static void configure(BrokerFixture target, Map<String, String> attributes) {
    target
        .broker
        .operations()
        .groups()
        .createOrUpdate(GroupConfig.of("g", 16).withAttributes(attributes));
  }

  private void fail(int... delayLevels) {
    commit(RETRIES, 0);
    for (int i = 0; i < delayLevels.length; i++) {
      long position = fixture.messages(QUEUE).get(i).position();
      BrokerFixture.get(
          fixture
              .broker
              .sending()
              .sendBack(
                  new SendBackRequest("g", position, "", delayLevels[i], OptionalInt.empty())));
    }
    commit(QUEUE, delayLevels.length);
    fixture.pass(Duration.ofSeconds(2));
  }

  private void resend(long offset) {
    var order =
        new DeadLetterDesk.Order(
            "g", List.of(new DeadLetterDesk.Letter(0, offset)), false, "ann", "");
    BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(new DeadLetterChange(order, new DeadLetterChange.ResendToGroup(false), false));
  }

  private void commit(QueueId queue, long offset) {
    fixture.broker.offsets().commit("g", queue, offset);
  }

  private void passDays(int days) {
    for (int day = 0; day < days; day++) {
      fixture.time.advance(Duration.ofDays(1));
      fixture.pass(Duration.ofMinutes(2));
    }
  }

  private static void passDays(CatalogCluster cluster, int days) {
    for (int day = 0; day < days; day++) {
      cluster.manual.advance(Duration.ofDays(1));
      cluster.pass(Duration.ofMinutes(1));
    }
  }

  private QueueBounds stored(String topic) {
    return fixture.broker.offsets().bounds(new QueueId(topic, 0));
  }

  private RetentionReport report() {
    return fixture.broker.operations().retention();
  }
}
