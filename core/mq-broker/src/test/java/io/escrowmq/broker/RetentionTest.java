package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.RetentionRules;
import io.escrowmq.spi.protocol.GroupProgress;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.RetentionReport.Unread;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.tx.audit.AuditTrail;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Messages that are deleted, or nearly, before they are read. Topic t keeps them for two hours. */
final class RetentionTest {

  private static final QueueId QUEUE = new QueueId("t", 0);

  private final FakeConnection connection = new FakeConnection("c");
  private BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aTopicIsKeptForItsOwnTimeAndOthersForThatOfTheStore() {
    topicOfTwoHours();
    assertThat(report().keptFor("t")).contains(Duration.ofHours(2));
    assertThat(report().keptFor("")).contains(Duration.ofDays(3));
  }

  @Test
  void aLossIsReportedOnceEvenIfTheBrokerStopsRightAfterTheDeletion() {
    topicOfTwoHours();
    subscribe("g");
    fixture.send("t", "unread");
    fixture.storage.meanwhile(() -> {
      if (fixture.storage.log().bounds(QUEUE).min() > 0) {
        throw new StorageException.Overloaded("no write after the deletion", Duration.ZERO);
      }
    });
    fixture.pass(Duration.ofMinutes(123));
    assertThat(report().deleted()).isEmpty();
    assertThat(
            fixture
                .storage
                .tables()
                .get("planned-deletions", Bytes.utf8("t@0"))
                .orElseThrow()
                .value()
                .toArray())
        .asHexString()
        .isEqualTo("00000000000000000000000000000001");

    fixture.storage.meanwhile(() -> {});
    fixture.restart();
    fixture.restart();

    assertThat(report().deleted()).extracting(Unread::messages).containsExactly(1L);
  }

  @Test
  void whatAGroupDidNotReadIsToldBeforeAndAfterItIsDeleted() {
    topicOfTwoHours();
    subscribe("g");
    subscribe("reader");
    for (int i = 0; i < 3; i++) {
      fixture.send("t", "m" + i);
    }
    fixture.broker.offsets().commit("g", QUEUE, 1);
    fixture.broker.offsets().commit("reader", QUEUE, 3);
    fixture.pass(Duration.ofMinutes(85));
    assertThat(report().endangered()).isEmpty();
    fixture.pass(Duration.ofMinutes(10));
    assertThat(report().endangered()).containsExactly(new Unread("g", "t", 2, 0));
    assertThat(report().deleted()).isEmpty();

    fixture.pass(Duration.ofMinutes(30));
    assertThat(fixture.bodies("t", 0)).isEmpty();
    assertThat(report().endangered()).isEmpty();
    assertThat(fixture.broker.statistics()).containsEntry("unread-deleted-messages-total", 2L);
    GroupProgress progress = fixture.broker.operations().groups().progress();
    assertThat(progress.places("g", Set.of("t")).get(QUEUE))
        .as("nobody can read what is gone")
        .extracting(GroupProgress.Place::behind)
        .isEqualTo(0L);
    fixture.restart();
    assertThat(report().deleted())
        .singleElement()
        .satisfies(lost -> {
          assertThat(lost.consumerGroup()).isEqualTo("g");
          assertThat(lost.messages()).isEqualTo(2);
        });
  }

  @Test
  void whatNobodyReadsIsToldByItsTopic() {
    topicOfTwoHours();
    fixture.send("t", "m");
    fixture.pass(Duration.ofMinutes(125));
    assertThat(report().deleted())
        .singleElement()
        .satisfies(lost -> {
          assertThat(lost.consumerGroup()).isEmpty();
          assertThat(lost.topic()).isEqualTo("t");
          assertThat(lost.messages()).isEqualTo(1);
        });
  }

  @Test
  void whatIsBroadcastMayBeReadAndIsNotToldAsLost() {
    topicOfTwoHours();
    Heartbeat.Consumer member =
        BrokerFixture.consumer("c", "all", "t", "*").consumers().iterator().next();
    Heartbeat.Consumer broadcasting =
        new Heartbeat.Consumer(
            "all",
            member.type(),
            Heartbeat.MessageModel.BROADCASTING,
            member.from(),
            member.subscriptions());
    fixture
        .broker
        .groups()
        .heartbeat(connection, new Heartbeat("c", Set.of(), List.of(broadcasting)));
    fixture.send("t", "m");
    assertThat(readers().readUntil(Set.of(QUEUE))).as("nobody knows").isEmpty();
    fixture.pass(Duration.ofMinutes(1));
    Map<QueueId, QueueBounds> gone = Map.of(QUEUE, new QueueBounds(0, 1));
    readers().forgotten(gone);
    assertThat(report().deleted()).isEmpty();
  }

  @Test
  void onlyWhatEveryGroupHasReadCountsAsRead() {
    fixture.topic("t", 1);
    fixture.send("t", "m0");
    fixture.send("t", "m1");
    QueueId retry = new QueueId("%RETRY%g", 0);
    QueueId letters = new QueueId("%DLQ%g", 0);
    Set<QueueId> queues = Set.of(QUEUE, retry, letters);
    assertThat(readers().readUntil(queues)).as("nobody reads there").isEmpty();
    assertThat(readers().readUntil(Set.of(AuditTrail.QUEUE))).isNotEmpty();
    subscribe("keeping");
    assertThat(readers().readUntil(queues))
        .as("moves into blocks")
        .containsEntry(QUEUE, Long.MAX_VALUE);
    List.of("g", "late").forEach(fixture::letExpire);
    subscribe("g");
    fixture.broker.offsets().commit("g", QUEUE, 2);
    assertThat(readers().readUntil(queues)).isEqualTo(Map.of(QUEUE, 2L, retry, 0L));
    subscribe("late");
    assertThat(readers().readUntil(queues)).containsEntry(QUEUE, 0L);
    fixture.broker.offsets().commit("late", QUEUE, 1);
    assertThat(readers().readUntil(queues)).containsEntry(QUEUE, 1L);
  }

  @Test
  void anOperatorMayLetUnreadMessagesGo() {
    fixture.close();
    fixture =
        BrokerFixture.start(
            BrokerSettings.DEFAULT.withRetention(
                new RetentionRules(RetentionPolicy.DEFAULT, true)));
    assertThat(readers().readUntil(Set.of(QUEUE))).isEqualTo(Map.of(QUEUE, Long.MAX_VALUE));
  }

  private void topicOfTwoHours() {
    int permission = TopicConfig.READ | TopicConfig.WRITE;
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("t", 1, 1, permission, 0, false, Map.of("reserve.time", "2")));
  }

  private void subscribe(String group) {
    Heartbeat heartbeat = BrokerFixture.consumer("c-" + group, group, "t", "*");
    fixture.broker.groups().heartbeat(connection, heartbeat);
  }

  private RetentionReport report() {
    return fixture.broker.operations().retention();
  }

  /** As the engine asks. */
  private QueueReaders readers() {
    return (QueueReaders) report();
  }
}
