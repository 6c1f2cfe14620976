package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.RetentionRules;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetentionReport.TopicBacklog;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageUsage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A budget of 100 messages, of which one topic may keep 50. */
final class BacklogQuotaTest {

  private static final int MESSAGE_BYTES = 100_000;
  private static final int DISK_MESSAGES = 220;
  private static final String BODY = "x".repeat(MESSAGE_BYTES);

  private BrokerFixture fixture = new BrokerFixture(settings(false));

  private static BrokerSettings settings(boolean deleteUnread) {
    return BrokerSettings.DEFAULT.withRetention(
        new RetentionRules(
            RetentionPolicy.DEFAULT, deleteUnread, OptionalLong.of(100L * MESSAGE_BYTES)));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aTopicAtItsQuotaRefusesOnlyItsOwnSendsUntilItsGroupCatchesUp() {
    stopped("billing", "t");
    stopped("reports", "other");
    send("t", 30);
    assertThat(urgent()).isEmpty();
    send("t", 12);
    assertThat(urgent()).extracting(TopicBacklog::topic).containsExactly("t");

    int stored = 42 + fill("t");
    assertThat(stored).isBetween(50, 53);
    assertRefused("t", "group billing");
    send("other", 10);
    passDays(30);
    fixture.restart();
    fixture.pass(Duration.ofSeconds(2));
    assertRefused("t", "group billing");

    PopFixture consumer = new PopFixture(fixture, "billing", "t");
    int received = 0;
    for (var got = consumer.pop(32, 60_000); !got.isEmpty(); got = consumer.pop(32, 60_000)) {
      received += got.size();
      consumer.ackAll(got);
    }
    assertThat(received).isEqualTo(stored);
    fixture.pass(Duration.ofMinutes(2));
    send("t", 1);
    assertThat(urgent()).isEmpty();
  }

  @Test
  void theTopicsTogetherStayWithinTheBudget() {
    List<String> topics = List.of("a", "b", "c", "d");
    topics.forEach(it -> stopped("g-" + it, it));
    int stored = 0;
    for (int round = 0; round < 40; round++) {
      stored += (int) topics.stream().filter(this::trySend).count();
    }

    assertThat(stored).isBetween(80, 90);
    stopped("healthy", "e");
    send("e", 5);
  }

  @Test
  void topicsThatFillOneAfterAnotherStayNearTheBudget() {
    assertThat(fillTopics(8)).isBetween(95, 125);
  }

  @Test
  void furtherBacklogsBesideOneThatHasExceededItsShareLeaveTheDiskRoom() {
    startOnADisk(40);
    stopped("billing", "t");
    send("t", 145);
    useDisk(67);

    assertThat(145 + fillTopics(6)).isLessThan(DISK_MESSAGES * 85 / 100);
  }

  @Test
  void theBudgetExcludesTheSpaceThatAFullStoreCannotUse() {
    startOnADisk(0);
    long disk = 1_000L * MESSAGE_BYTES;
    fixture.storage.usage =
        Optional.of(
            new StorageUsage(
                OptionalLong.of(0),
                OptionalLong.of(disk * 14 / 100),
                OptionalLong.of(disk),
                OptionalLong.of(86)));
    fixture.pass(Duration.ofMinutes(2));

    assertThat(fillTopics(3)).isLessThan(40);
  }

  @Test
  void aBacklogFarBeyondTheBudgetLeavesRoomForOtherTopics() {
    fixture.topic("t", 1);
    send("t", 200);
    stopped("billing", "t");
    stopped("reports", "other");
    fixture.pass(Duration.ofMinutes(2));

    assertRefused("t", "group billing");
    assertThat(fill("other")).isBetween(12, 16);
  }

  @Test
  void aNewGroupOfALargeTopicStopsNoSendsWhileTheDiskHasRoom() {
    startOnADisk(40);
    fixture.topic("t", 1);
    send("t", 80);

    stopped("audit", "t");
    fixture.pass(Duration.ofMinutes(2));

    send("t", 1);
    assertThat(urgent()).isEmpty();

    useDisk(62);
    send("t", 1);
    assertThat(urgent()).extracting(TopicBacklog::topic).containsExactly("t");
    useDisk(67);
    assertRefused("t", "group audit");
  }

  @Test
  void aBacklogThatOutlivesTheRetentionStopsItsTopicAlsoOnAnEmptyDisk() {
    startOnADisk(1);
    stopped("billing", "t");
    send("t", 45);
    passDays(4);
    send("t", 20);
    assertThat(urgent()).extracting(TopicBacklog::topic).containsExactly("t");

    passDays(4);

    assertRefused("t", "group billing");
  }

  @Test
  void aTopicAcceptsSendsOnceItsGroupHasReadWhatTheSizeLimitWouldHaveDeleted() {
    var store = new RetentionPolicy(Duration.ofDays(3), MESSAGE_BYTES / 2);
    fixture.close();
    fixture =
        new BrokerFixture(
            BrokerSettings.DEFAULT.withRetention(
                new RetentionRules(store, false, OptionalLong.of(100L * MESSAGE_BYTES))));
    stopped("billing", "t");
    int stored = fill("t");
    fixture.pass(Duration.ofMinutes(2));
    QueueId queue = new QueueId("t", 0);
    assertThat(fixture.messages(queue)).hasSize(stored);

    fixture.broker.offsets().commit("billing", queue, stored - 1);
    fixture.pass(Duration.ofMinutes(2));

    assertThat(fixture.messages(queue))
        .extracting(Message::queueOffset)
        .containsExactly(stored - 1L);
    send("t", 1);
  }

  @Test
  void aShardThatIsDownStopsNoTopicWhoseGroupKeepsUp() {
    try (var cluster = new CatalogCluster(2, settings(false), true)) {
      cluster.settle();
      cluster.broker(0).topics().createOrUpdate(TopicConfig.of("t", 1));
      cluster.broker(0).operations().groups().createOrUpdate(GroupConfig.of("billing", 16));
      cluster.unreadable.add(1);
      MessageBroker broker = cluster.broker(0);
      long sent = 0;
      for (int messages : List.of(1, 30, 30, 0, 1)) {
        for (int i = 0; i < messages; i++) {
          BrokerFixture.get(broker.sending().send(Requests.to("t").body(BODY).build()));
          broker.offsets().commit("billing", new QueueId("t", 0), ++sent);
        }
        cluster.manual.advance(Duration.ofHours(20));
        cluster.pass(Duration.ofMinutes(3));
      }

      assertThat(broker.statistics().get("block-messages")).isPositive();
      assertThat(broker.operations().retention().largeBacklogs()).isEmpty();
    }
  }

  @Test
  void oneLargeMessageAmongSmallOnesDoesNotStopItsTopic() {
    stopped("billing", "t");
    fixture.send("t", BODY.repeat(10));
    for (int i = 0; i < 400; i++) {
      fixture.send("t", "small");
    }
    fixture.pass(Duration.ofMinutes(2));

    assertThat(urgent()).isEmpty();
  }

  @Test
  void aTopicsOwnQuotaReplacesItsShare() {
    stopped("billing", "t");
    configure("t", "backlog.bytes", "2000000");
    assertThat(fill("t")).isBetween(20, 22);

    configure("t", "backlog.bytes", "15000000");
    send("t", 100);
    assertThatThrownBy(() -> configure("t", "backlog.bytes", "10GB"))
        .hasMessageContaining("backlog.bytes=10GB");
  }

  @Test
  void topicsWithLimitsAndGroupsThatKeepNothingHaveNoQuota() {
    stopped("billing", "limited");
    configure("limited", "reserve.time", "6");
    stopped("clicks", "t");
    keep("clicks", false);

    send("limited", 70);
    send("t", 70);
  }

  @Test
  void deletingTheGroupEndsTheRefusal() {
    stopped("billing", "t");
    int _ = fill("t");

    BrokerAdmin.of(fixture.broker).groups().deleteOffsets("billing", "t", false);
    fixture.pass(Duration.ofSeconds(7));

    send("t", 1);
  }

  @Test
  void deletingTheLastGroupEndsTheRefusalOfAnExpiredBacklog() {
    stopped("billing", "t");
    int _ = fill("t");
    passDays(4);

    BrokerAdmin.of(fixture.broker).groups().deleteOffsets("billing", "t", false);
    fixture.pass(Duration.ofMinutes(3));

    send("t", 1);
  }

  @Test
  void theMessagesForAFirstGroupAreBoundedUntilTheTopicHasItsOwnLimit() {
    fixture.topic("t", 1);
    send("t", 60);
    passDays(4);
    assertThatThrownBy(() -> fixture.send("t", "x")).hasMessageContaining("its first group");

    configure("t", "reserve.time", "72");

    send("t", 1);
    assertThat(fixture.messages("t", 0)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"trip-ended", "seat"})
  void noSagaStartsWhileOneOfItsTopicsIsAtItsQuota(String topic) {
    String start =
        "{\"saga\":\"trip\",\"key\":\"k\",\"steps\":[{\"name\":\"seat\",\"command\":1}]}";
    fixture.topic(topic, 1);
    send(topic, 60);
    passDays(4);

    assertThatThrownBy(() -> fixture.send(SagaDesk.TOPIC, start))
        .hasMessageContaining("topic " + topic);

    configure(topic, "reserve.time", "72");
    fixture.send(SagaDesk.TOPIC, start);
  }

  @Test
  void expiredDeadLettersCountInTheTopicsOfTheirGroup() {
    stopped("billing", "t");
    QueueId queue = new QueueId("t", 0);
    for (int i = 0; i < 60; i++) {
      send("t", 1);
      Message failed = fixture.messages(queue).getLast();
      var request = new SendBackRequest("billing", failed.position(), "", -1, OptionalInt.empty());
      BrokerFixture.get(fixture.broker.sending().sendBack(request));
      fixture.broker.offsets().commit("billing", queue, i + 1);
    }

    passDays(5);

    assertRefused("t", "group billing");
  }

  @Test
  void aDisposableStoreDeletesTheBacklogOfAForgottenGroup() {
    fixture.close();
    fixture = new BrokerFixture(settings(false).withDisposable(true));
    stopped("benchmark", "t");

    send("t", 60);
    fixture.pass(Duration.ofMinutes(2));

    assertThat(fixture.broker.offsets().bounds(new QueueId("t", 0)).size()).isBetween(20L, 49L);
    assertThat(urgent()).isEmpty();
  }

  @Test
  void aServerThatDeletesUnreadMessagesSparesAGroupThatInsists() {
    fixture.close();
    fixture = new BrokerFixture(settings(true));
    stopped("clicks", "t");
    stopped("billing", "payments");
    keep("billing", true);

    send("t", 60);
    fixture.pass(Duration.ofMinutes(2));
    int _ = fill("payments");
    fixture.pass(Duration.ofMinutes(2));

    assertThat(fixture.broker.offsets().bounds(new QueueId("t", 0)).min()).isPositive();
    assertThat(fixture.broker.offsets().bounds(new QueueId("payments", 0)).min()).isZero();
  }

  /** Starts a broker with default settings on a disk that gives about the usual budget. */
  private void startOnADisk(int usedPercent) {
    fixture.close();
    fixture = BrokerFixture.withDefaults();
    useDisk(usedPercent);
  }

  private void useDisk(int percent) {
    long disk = (long) DISK_MESSAGES * MESSAGE_BYTES;
    long used = disk * percent / 100;
    fixture.storage.usage =
        Optional.of(
            new StorageUsage(
                OptionalLong.of(used),
                OptionalLong.of(disk - used),
                OptionalLong.of(disk),
                OptionalLong.of(percent)));
    fixture.pass(Duration.ofMinutes(2));
  }

  private void stopped(String group, String topic) {
    fixture.topic(topic, 1);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of(group, 16));
    fixture.broker.offsets().commit(group, new QueueId(topic, 0), 0);
  }

  private void keep(String group, boolean keeps) {
    var attributes = Map.of("keep.unfinished", String.valueOf(keeps));
    fixture
        .broker
        .operations()
        .groups()
        .createOrUpdate(GroupConfig.of(group, 16).withAttributes(attributes));
  }

  private void configure(String topic, String attribute, String value) {
    int permission = TopicConfig.READ | TopicConfig.WRITE;
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig(topic, 1, 1, permission, 0, false, Map.of(attribute, value)));
    fixture.pass(Duration.ofMinutes(2));
  }

  private void send(String topic, int count) {
    for (int i = 0; i < count; i++) {
      assertThat(trySend(topic)).as("send %s to %s", i, topic).isTrue();
    }
  }

  /** Returns the number of messages that the topic has accepted before a refusal. */
  private int fill(String topic) {
    int count = 0;
    while (trySend(topic)) {
      assertThat(++count).isLessThan(100);
    }
    return count;
  }

  /** Fills new topics one after another, and returns the number of their messages. */
  private int fillTopics(int count) {
    int stored = 0;
    for (int i = 0; i < count; i++) {
      stopped("g" + i, "t" + i);
      stored += fill("t" + i);
    }
    return stored;
  }

  private boolean trySend(String topic) {
    try {
      fixture.send(topic, BODY);
      fixture.pass(Duration.ofMillis(1_500));
      return true;
    } catch (BrokerException e) {
      assertThat(e.code()).isEqualTo(ErrorCode.STORE_FULL);
      return false;
    }
  }

  private void assertRefused(String topic, String keeper) {
    assertThatThrownBy(() -> fixture.send(topic, "x"))
        .isInstanceOfSatisfying(
            BrokerException.class,
            e -> assertThat(e.describe()).contains("topic " + topic, keeper, "delete the group"));
  }

  private List<TopicBacklog> urgent() {
    return fixture.broker.operations().retention().largeBacklogs();
  }

  private void passDays(int days) {
    for (int day = 0; day < days; day++) {
      fixture.time.advance(Duration.ofDays(1));
      fixture.pass(Duration.ofMinutes(2));
    }
  }
}
