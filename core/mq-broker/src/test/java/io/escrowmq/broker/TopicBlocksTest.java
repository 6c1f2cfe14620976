package io.escrowmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.operating.GroupStatus;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BatchSendRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.positions.ConsumerPosition;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Long retention and compaction, as the broker's clients see them. */
final class TopicBlocksTest {

  private static final QueueId QUEUE = new QueueId("t", 0);
  private static final String COMPACTED = "cleanup.policy=COMPACTION";
  private static final Duration LAG = Duration.ofMinutes(11);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void anInterruptedRoundTakesEffectAtTheStartAndNotAfterCompactionIsTurnedOff() {
    configure(COMPACTED);
    List.of("old", "new").forEach(value -> send("a", value));
    new BlockStorage(fixture.storage)
        .modify(QUEUE, () -> false, writer -> writer.append(2, it -> it.queueOffset() == 1));

    fixture.restart();

    assertThat(bodies()).containsExactly("new");
  }

  @Test
  void anOrderedReplayPassesTheMessagesFromBeforeAResizeThatCompactionHasRemoved() {
    fixture.topic("t", 2);
    send("a", "old");
    fixture.topic("t", 1);
    pass(LAG);
    configure(COMPACTED);
    send("a", "new");
    pass(LAG);
    assertThat(offsets()).containsExactly(1L);
    FakeConnection reader = new FakeConnection("reader");
    BrokerAdmin.of(fixture.broker).groups().ensureExists("g");
    fixture.broker.consuming().lock("g", "reader", List.of(QUEUE));
    fixture.broker.operations().groups().progress().move("g", Map.of(QUEUE, 0L));

    assertThat(
            BrokerFixture.bodies(
                BrokerFixture.get(fixture.pull(BrokerFixture.pull(reader, QUEUE, 0, 0, "*", "g")))))
        .isEmpty();
    fixture.broker.offsets().commit("g", QUEUE, 1);

    assertThat(
            BrokerFixture.bodies(
                BrokerFixture.get(fixture.pull(BrokerFixture.pull(reader, QUEUE, 1, 0, "*", "g")))))
        .containsExactly("new");
  }

  @Test
  void aConversionWarnsOfKeysInRemovedQueues() {
    TopicConfig compacted =
        new TopicConfig("t", 1, 1, 6, 0, false, Map.of("cleanup.policy", "COMPACTION"));
    TopicChanges changes = fixture.broker.topics().changes();
    fixture.topic("t", 1);
    send("a", "old");
    assertThat(changes.previewUpdate(compacted).note()).isEmpty();

    fixture.topic("t", 2);
    fixture.send(Requests.to("t").queue(1).property("KEYS", "a").body("new"));
    changes.update(TopicConfig.of("t", 1), 1);

    assertThat(changes.previewUpdate(compacted).note().orElseThrow()).contains("several queues");
  }

  @Test
  void aCompactedTopicPutsAKeyInItsOwnQueueWhateverTheProducerRequests() {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("t", 2, 2, 6, 0, false, Map.of("cleanup.policy", "COMPACTION")));

    fixture.send(Requests.to("t").queue(0).property("KEYS", "a").body("a1"));
    fixture.send(Requests.to("t").queue(1).property("KEYS", "b").body("b1"));
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBatch(
                new BatchSendRequest(
                    Requests.to("t").queue(0).build(),
                    List.of(entry("a", "a2"), entry("b", "b2")))));

    assertThat(fixture.bodies("t", 0)).containsExactly("b1", "b2");
    assertThat(fixture.bodies("t", 1)).containsExactly("a1", "a2");
  }

  private static BatchSendRequest.Entry entry(String key, String body) {
    return new BatchSendRequest.Entry(
        0, MessageProperties.format(Map.of("KEYS", key)), UTF_8.encode(body));
  }

  @Test
  void aLeaseOfACompactedMessageNeitherCountsNorHidesOtherRedeliveries() {
    configure(COMPACTED);
    List.of("old", "new").forEach(value -> send("a", value));
    PopFixture popper = new PopFixture(fixture, "g", "t");
    assertThat(popper.pop(9, 60_000)).hasSize(2);
    pass(LAG);
    assertThat(BrokerAdmin.of(fixture.broker).groups().status("g").lag()).isOne();
    assertThat(PopFixture.bodies(popper.pop(1, 60_000))).containsExactly("new");
  }

  @Test
  void theLagCountsOnlyMessagesThatCompactionHasKept() {
    configure(COMPACTED);
    List.of("a", "b", "a", "a", "c", "a").forEach(key -> send(key, "value"));
    pass(LAG);
    send("a", "not compacted yet");
    assertThat(offsets()).containsExactly(1L, 4L, 5L, 6L);
    for (long offset = 0; offset <= 7; offset++) {
      fixture.broker.offsets().commit("g", QUEUE, offset);
      assertThat(BrokerAdmin.of(fixture.broker).groups().status("g").lag())
          .isEqualTo(new TreeSet<>(offsets()).tailSet(offset).size());
    }
  }

  @Test
  void aStartedGroupSkipsNothingInAnAddedQueue() {
    configure("reserve.time=240");
    PopFixture popper = new PopFixture(fixture, "pops", "t");
    assertThat(popper.pop(9, 60_000)).isEmpty();
    Heartbeat puller = BrokerFixture.consumer("c", "pulls", "t", "*");
    fixture.broker.groups().heartbeat(new FakeConnection("c"), puller);
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig(
                "t",
                2,
                2,
                TopicConfig.READ | TopicConfig.WRITE,
                0,
                false,
                Map.of("reserve.time", "240")));
    fixture.send(Requests.to("t").queue(1).body("old"));
    pass(Duration.ofDays(4));
    fixture.restart();
    assertThat(BrokerAdmin.of(fixture.broker).groups().statusesIn("t"))
        .extracting(GroupStatus::lag)
        .containsExactly(1L, 1L);
    assertThat(PopFixture.bodies(popper.pop(9, 60_000))).containsExactly("old");
    fixture.broker.groups().heartbeat(new FakeConnection("c"), puller);
    assertThat(fixture.broker.offsets().committed("pulls", new QueueId("t", 1), true)).hasValue(0);
    assertThat(new PopFixture(fixture, "new", "t").pop(9, 60_000)).hasSize(1);
  }

  @Test
  void aTopicOutlivesTheStoresRetentionUntilItsOwnEnds() {
    configure("reserve.time=240");
    send("a", "first");
    fixture.send(Requests.to("other").queue(0));
    fixture.readWithoutKeeping("other");
    pass(Duration.ofDays(4));
    send("b", "second");
    fixture.restart();
    assertThat(fixture.storage.log().bounds(QUEUE).min()).isOne();
    assertThat(bodies()).containsExactly("first", "second");
    assertThat(fixture.messages("other", 0)).isEmpty();
    assertThat(topicsWithLosses()).containsExactly("other");

    pass(Duration.ofDays(7));
    assertThat(bodies()).containsExactly("second");
    assertThat(topicsWithLosses()).contains("t");
    pass(Duration.ofDays(4));
    assertThat(fixture.storage.tables().names())
        .doesNotContain("block-data", "block-headers", "block-trims");
  }

  @Test
  void theEngineDeletesNothingWhileNoBrokerRuns() {
    configure("reserve.time=240");
    send("a", "first");
    fixture.broker.close();
    fixture.time.advance(Duration.ofDays(4));
    fixture.storage.maintenance().retain();
    assertThat(bodies()).containsExactly("first");
  }

  @Test
  void aNewGroupStartsInTheBlocks() {
    configure("reserve.time=240");
    send("a", "first");
    assertThat(fixture.broker.offsets().committed("g", QUEUE, true)).hasValue(0);
    pass(Duration.ofDays(4));
    assertThat(fixture.broker.offsets().committed("g", QUEUE, true)).hasValue(0);
  }

  @Test
  void aRecreatedTopicHasNoneOfTheOldBlocks() {
    configure(COMPACTED);
    send("a", "old");
    pass(LAG);
    fixture.broker.topics().delete("t");
    configure(COMPACTED);
    assertThat(bodies()).isEmpty();
    send("b", "new");
    pass(LAG);
    assertThat(bodies()).containsExactly("new");
    assertThat(fixture.broker.statistics()).containsEntry("block-messages", 1L);
  }

  @Test
  void aTopicThatReturnsToTheStoresRetentionLosesItsBlocks() {
    configure("reserve.time=240");
    send("a", "old");
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("reader", 1));
    fixture.broker.offsets().commit("reader", QUEUE, 1);
    pass(Duration.ofDays(4));
    send("a", "new");
    configure("reserve.time=-1");
    pass(LAG);
    assertThat(bodies()).containsExactly("new");
  }

  @Test
  void theSizeLimitCountsTheBlocksAfterCompaction() {
    configure(COMPACTED + " min.compaction.lag.ms=0 retention.bytes=1048576");
    for (int i = 0; i < 40; i++) {
      send(i == 0 ? "rare" : "k" + i % 2, "x".repeat(100_000));
    }
    pass(LAG);
    assertThat(offsets()).containsExactly(0L, 38L, 39L);
    for (int i = 0; i < 10; i++) {
      send("n" + i, "x".repeat(100_000));
    }
    pass(LAG);
    assertThat(offsets()).hasSize(11).startsWith(39L);
  }

  @Test
  void compactionWaitsForTheLagAndKeepsOffsets() {
    configure(COMPACTED);
    send("a", "a1");
    send("b", "b1");
    send("a", "a2");
    pass(Duration.ofMinutes(5));
    assertThat(offsets()).containsExactly(0L, 1L, 2L);
    pass(LAG);
    assertThat(offsets()).containsExactly(1L, 2L);
    assertThat(fixture.broker.operations().retention().compactedOffsets(QUEUE)).isOne();
    pass(Duration.ofDays(400));
    assertThat(bodies()).containsExactly("b1", "a2");
    assertThat(topicsWithLosses()).isEmpty();
  }

  @Test
  void aTombstoneStaysForItsRetentionAfterTheValuesAreGone() {
    configure(COMPACTED);
    send("a", "a1");
    send("b", "b1");
    send("a", "");
    fixture.send(
        Requests.to("t").queue(0).property("KEYS", "b").property("TOMBSTONE", "true").body("-"));
    pass(Duration.ofDays(2));
    pass(Duration.ofHours(23));
    assertThat(offsets()).containsExactly(2L, 3L);
    fixture.restart();
    pass(Duration.ofHours(2));
    assertThat(offsets()).as("the last message stays").containsExactly(3L);
    send("c", "c1");
    pass(LAG);
    assertThat(offsets()).containsExactly(4L);
  }

  @Test
  void aTombstoneStaysUntilEveryKeepingGroupHasFinishedIt() {
    configure(COMPACTED);
    send("a", "a1");
    BrokerAdmin.of(fixture.broker).groups().ensureExists("cache");
    fixture.broker.offsets().commit("cache", QUEUE, 1);
    send("a", "");
    send("b", "b1");
    pass(LAG);
    pass(Duration.ofDays(3));
    fixture.restart();
    pass(Duration.ofDays(3));
    assertThat(offsets()).containsExactly(1L, 2L);

    fixture.broker.offsets().commit("cache", QUEUE, 3);
    pass(Duration.ZERO);
    assertThat(offsets()).containsExactly(2L);
  }

  @Test
  void aPositionAfterCompactedMessagesProvesNoRewind() {
    configure(COMPACTED);
    send("a", "a1");
    send("b", "b1");
    String incarnation = fixture.broker.offsets().positions().incarnation();
    pass(Duration.ofSeconds(1));
    fixture.restart();
    pass(Duration.ofSeconds(1));
    send("b", "b2");
    pass(Duration.ofDays(2));
    assertThat(offsets()).containsExactly(0L, 2L);

    var position = new ConsumerPosition("cache", "caches", new QueueId("t", 0), 2, incarnation);
    assertThat(fixture.broker.offsets().positions().correction(position)).hasValue(1);
    assertThat(BrokerAdmin.of(fixture.broker).recovery().list()).isEmpty();
  }

  @Test
  void messagesWithoutAKeyFromBeforeCompactionStay() {
    configure("reserve.time=240");
    send("", "no key");
    send("a", "a1");
    send("a", "a2");
    pass(Duration.ofDays(4));
    configure(COMPACTED);
    pass(LAG);
    assertThat(bodies()).containsExactly("no key", "a2");
  }

  @Test
  void aMissingOrAmbiguousKeyIsRefused() {
    configure(COMPACTED);
    Requests both =
        Requests.to("t").property("KEYS", "a").property(PropertyNames.ORDERING_KEY, "b");
    assertThatExceptionOfType(BrokerException.class)
        .isThrownBy(() -> send("", "x"))
        .withMessageContaining("has no key");
    assertThatExceptionOfType(BrokerException.class)
        .isThrownBy(() ->
            BrokerFixture.get(
                fixture.broker.sending().sendBatch(Requests.to("t").batchOf("x", "y"))))
        .withMessageContaining("has no key");
    assertThatExceptionOfType(BrokerException.class)
        .isThrownBy(() -> fixture.send(both))
        .withMessageContaining("that differ");
    configure(COMPACTED + " compaction.key=ORDERING_KEY");
    assertThatExceptionOfType(BrokerException.class)
        .isThrownBy(() -> send("a", "x"))
        .withMessageContaining("no ordering key");
    assertThat(fixture.send(both).queueOffset()).isZero();
  }

  @Test
  void aDamagedBlockStopsOnlyTheCleanupOfItsOwnTopic() {
    configure(COMPACTED + " reserve.time=240");
    send("a", "a1");
    pass(LAG);
    Bytes key =
        fixture
            .storage
            .tables()
            .scan("block-data", Bytes.EMPTY, Optional.empty(), 1)
            .getFirst()
            .key();
    BrokerFixture.get(fixture.storage.write(WriteBatch.of(new Mutation.Delete("block-data", key))));
    fixture.restart();
    send("a", "a2");
    fixture.broker.topics().createOrUpdate(TopicRetentionTest.config("u", 1, "reserve.time=1"));
    fixture.send(Requests.to("u").queue(0));
    pass(Duration.ofHours(2));
    assertThat(fixture.messages("u", 0)).isEmpty();
    assertThat(fixture.broker.statistics()).containsEntry("topic-cleanup-failures", 2L);
  }

  @Test
  void aCompactedTopicKeepsItsQueues() {
    fixture.broker.topics().createOrUpdate(TopicRetentionTest.config("t", 4, COMPACTED));
    for (int queues : List.of(2, 6)) {
      assertThatExceptionOfType(BrokerException.class)
          .isThrownBy(() ->
              fixture
                  .broker
                  .topics()
                  .createOrUpdate(TopicRetentionTest.config("t", queues, COMPACTED)))
          .withMessageContaining("must keep its 4 queues");
    }
  }

  @Test
  void theBrokerChoosesOneQueueForAKey() {
    fixture.broker.topics().createOrUpdate(TopicRetentionTest.config("t", 8, COMPACTED));
    assertThat(
            Stream.of("KEYS", "KEYS", PropertyNames.ORDERING_KEY)
                .map(name -> fixture.send(Requests.to("t").queue(-1).property(name, "c")).queue()))
        .containsOnly(3);
  }

  @Test
  void anEngineThatCannotKeepMessagesRefusesALongRetention() {
    try (BrokerFixture plain =
        new BrokerFixture(BrokerSettings.DEFAULT, Set.of(Capability.PUSH_NOTIFICATIONS))) {
      plain.broker.topics().createOrUpdate(TopicRetentionTest.config("t", 1, "reserve.time=1"));
      assertThatExceptionOfType(BrokerException.class)
          .isThrownBy(() ->
              plain
                  .broker
                  .topics()
                  .createOrUpdate(TopicRetentionTest.config("t", 1, "reserve.time=240")))
          .withMessageContaining("RETENTION_GUARD");
    }
  }

  /** Skips the time, and then runs a retention pass. */
  private void pass(Duration time) {
    fixture.time.advance(time);
    fixture.pass(Duration.ofSeconds(61));
  }

  private void configure(String attributes) {
    fixture.broker.topics().createOrUpdate(TopicRetentionTest.config("t", 1, attributes));
  }

  private void send(String key, String body) {
    fixture.send(Requests.to("t").queue(0).property("KEYS", key).body(body));
  }

  private List<String> bodies() {
    return fixture.bodies("t", 0);
  }

  private List<Long> offsets() {
    return fixture.messages(QUEUE).stream().map(Message::queueOffset).toList();
  }

  private List<String> topicsWithLosses() {
    return fixture.broker.operations().retention().deleted().stream()
        .map(RetentionReport.Unread::topic)
        .toList();
  }
}
