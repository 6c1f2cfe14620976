package io.escrowmq.broker;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogReader;
import io.escrowmq.broker.forwarding.ForwardWriter;
import io.escrowmq.broker.forwarding.ForwardedMessage;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.lookup.LookupQuery;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Saga events and enqueued rows reach their shard, whichever shard receives them. */
final class ShardForwardingTest {

  private static final Pattern TOKEN = Pattern.compile("\"token\":\"[^\"]+\"");
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "f", "g", "h");
  private static final BrokerSettings.Topics USUAL = BrokerSettings.Topics.DEFAULT;
  private static final BrokerSettings NO_AUTO_CREATION =
      BrokerSettings.DEFAULT.withTopics(
          new BrokerSettings.Topics(
              false, 1, USUAL.maxReconsumeTimes(), USUAL.delayLevels(), false));

  @AutoClose private CatalogCluster cluster;

  @Test
  void aSagaRunsOnceAndEndsWhicheverShardsGetItsStartsAndReplies() {
    open(NO_AUTO_CREATION, true);
    place("room", 1, 0, 1, 2);
    place("trip-ended", 1, 0, 1, 2);
    cluster.addShard().startForwarding();
    KEYS.forEach(key -> IntStream.range(0, 4).forEach(shard -> start(shard, key)));
    settle();
    assertThat(everywhere("room")).hasSize(KEYS.size());

    everywhere("room").forEach(it -> send(0, replyTo(it)));
    settle();
    assertThat(everywhere("trip-ended")).hasSize(KEYS.size());
    assertThat(total("sagas-events-set-aside-total")).isZero();
  }

  @Test
  void aSagaFromBeforeTheCatalogIsFoundEvenIfItsShardIsUnreadableAtFirst() {
    open(BrokerSettings.DEFAULT, false);
    KEYS.forEach(key -> start(2, key));
    cluster.upgraded = true;
    settle();

    cluster.unreadable.add(2);
    KEYS.forEach(key -> start(0, key));
    start(0, "new");
    everywhere("room").forEach(it -> send(0, replyTo(it)));
    settle();
    cluster.unreadable.clear();
    settle();
    assertThat(everywhere("room")).hasSize(KEYS.size() + 1);
    assertThat(everywhere("trip-ended")).hasSize(KEYS.size());
  }

  @Test
  void aCancellationFindsItsSagaFromAnyShardAndInAnyOrder() {
    open(BrokerSettings.DEFAULT, false);
    List<String> older = KEYS.subList(0, 4);
    older.forEach(key -> start(2, key));
    cancel(0, older.getFirst());
    cluster.upgraded = true;
    settle();

    KEYS.stream().skip(1).forEach(key -> cancel(1, key));
    settle();
    KEYS.forEach(key -> start(0, key));
    settle();

    assertThat(
            everywhere("room").stream()
                .collect(groupingBy(it -> it.tags().orElseThrow(), counting())))
        .isEqualTo(Map.of("do", 4L, "undo", 4L, "settle", 4L));
  }

  private void cancel(int shard, String key) {
    send(shard, "{\"saga\":\"trip\",\"key\":\"%s\",\"cancel\":\"no\"}".formatted(key));
  }

  @Test
  void aReplyWithoutASagaIsSetAsideOnce() {
    open(BrokerSettings.DEFAULT, true);
    send(1, "{\"token\":\"%1$s-0-do-%1$s\",\"done\":1}".formatted("0".repeat(32)));
    settle();
    assertThat(total("forward-messages-total")).isEqualTo(2);
    assertThat(total("sagas-events-set-aside-total")).isEqualTo(1);
  }

  @Test
  void aQueryAtTheForwardingShardReturnsWhenTheSagaExists() {
    open(BrokerSettings.DEFAULT, true);
    start(0, "a");
    assertThat(cluster.broker(0).operations().sagaAdmin().report("trip", "a", Duration.ZERO))
        .isEmpty();
    assertThat(cluster.broker(1).operations().sagaAdmin().report("trip", "a", Duration.ZERO))
        .isPresent();

    // The permission to decide a held reply depends on its step, on every shard.
    send(2, replyTo(everywhere("room").getFirst()));
    Message reply = messages(2, SagaDesk.TOPIC, 0).getFirst();
    cluster.unreadable.add(0);
    assertThat(cluster.broker(2).operations().sagaAdmin().commandTopicOf(reply)).contains("room");
    cluster.unreadable.add(1);
    assertThatThrownBy(() -> cluster.broker(2).operations().sagaAdmin().commandTopicOf(reply))
        .isInstanceOf(BrokerException.class);
  }

  @Test
  void aShardKeepsTheCatalogAndTheClustersIdWhileShardZeroIsUnreadable() {
    open(BrokerSettings.DEFAULT, true);
    String id = cluster.broker(1).offsets().positions().identity().clusterId();
    cluster.unreadable.add(0);
    cluster.stop(1);
    cluster.start(1);
    assertThat(cluster.broker(1).offsets().positions().identity().clusterId()).isEqualTo(id);

    CatalogReader server = new CatalogReader(() -> cluster.storage(0).tables());
    Storage outdated = cluster.backUp(2);
    cluster.unreadable.clear();
    place("orders", 2, 1, 2);
    server.catchUpWith(cluster.storage(1).tables());
    server.catchUpWith(outdated.tables());
    assertThat(server.image().topic("orders")).isPresent();
  }

  @Test
  void rowsWaitVisiblyForAStoppedShardAndArriveOnceInOrder() {
    open(NO_AUTO_CREATION, true);
    place("orders", 2, 1, 2);
    forward("1");
    cluster.stop(2);
    forward("2");
    cluster.stop(0);
    restart(0);
    cluster.pass(Duration.ofSeconds(20));
    assertThat(cluster.broker(0).statistics())
        .containsEntry("forward-waiting-messages", 8L)
        .hasEntrySatisfying(
            "forward-oldest-ms", it -> assertThat(it).isGreaterThanOrEqualTo(20_000));
    assertThat(BrokerAdmin.of(cluster.broker(0)).lookup().find(LookupQuery.of("k")).notSearched())
        .asString()
        .contains("to be forwarded");

    forward("3");
    cluster.pass(Duration.ofSeconds(6));
    assertThat(cluster.broker(0).statistics()).containsEntry("forward-waiting-messages", 12L);
    restart(2);
    cluster.addShard().startForwarding();
    forward("4");
    settle();
    assertInQueuesOf(layout(), "1", "2", "3", "4");
    assertThat(total("forward-waiting-messages")).isZero();
    cluster.pass(Duration.ofSeconds(70));
    assertThat(TableScan.all(cluster.storage(0).tables(), "forward"))
        .extracting(it -> it.key().asUtf8())
        .containsExactly("sent/1", "sent/2");
  }

  @Test
  void aShardStoresItsForwardsBeforeItResizes() {
    // Only shard 0 polls, so nothing but the resize makes the others store their messages.
    cluster = new CatalogCluster(3);
    connect(0);
    place("orders", 2, 1, 2);
    TopicLayout before = layout();
    forward("1");
    place("orders", 5, 1, 2);
    assertInQueuesOf(before, "1");
  }

  @Test
  void aRestoredSourceLosesNoNewRowAndARestoredTargetRepairsOrReportsItsLoss() {
    open(BrokerSettings.DEFAULT, true);
    place("orders", 1, 1);
    Storage source = cluster.backUp(0);
    Storage target = cluster.backUp(1);
    Storage oldTarget = cluster.backUp(1);
    forward("1");
    settle();
    cluster.restore(0, source);
    connect(0);
    forward("2");
    settle();
    assertInQueuesOf(layout(), "1", "2");

    cluster.restore(1, target);
    connect(1);
    settle();
    assertInQueuesOf(layout(), "2");

    cluster.pass(Duration.ofSeconds(70));
    cluster.restore(1, oldTarget);
    connect(1);
    settle();
    assertThat(TableScan.all(cluster.storage(1).tables(), "audit"))
        .anyMatch(it -> it.value().asUtf8().contains("forward.lost"));
    forward("3");
    settle();
    assertInQueuesOf(layout(), "3");
  }

  @Test
  void aTargetReportsTheRestoredDatabaseOfItsSourceAndGuardsNoWorkOfItsOwn() {
    open(BrokerSettings.DEFAULT, true);
    cluster.databases.put(1, "second");
    place("orders", 1, 1);
    Storage source = cluster.backUp(0);
    forward("1");
    settle();
    cluster.restore(0, source);
    connect(0);
    forward("2");
    cluster.pass(Duration.ofSeconds(25));

    assertThat(BrokerAdmin.of(cluster.broker(1)).recovery().list())
        .singleElement()
        .matches(it -> it.subject().isEmpty() && it.unrepairedPeriods() == 1);
    Bytes rewoundAt = Bytes.utf8("rewound-at");
    assertThat(cluster.storage(0).tables().get(ShardHistory.TABLE, rewoundAt)).isPresent();
    assertThat(cluster.storage(1).tables().get(ShardHistory.TABLE, rewoundAt)).isEmpty();
  }

  @Test
  void aOneWaySendToACompactedTopicReachesItsKeysQueueFromEveryShard() {
    open(NO_AUTO_CREATION, true);
    var compacted =
        new TopicConfig("orders", 2, 2, 6, 0, false, Map.of("cleanup.policy", "COMPACTION"));
    cluster.catalog().change(it -> it.put(CatalogKind.TOPIC, "orders", compacted, Set.of(0, 1, 2)));
    settle();

    for (int shard = 0; shard < 3; shard++) {
      var pipeline = cluster.broker(shard).sending().pipeline();
      for (String key : KEYS) {
        for (String body : List.of(shard + "a", shard + "b")) {
          Requests value =
              Requests.to("orders").body(body).property(PropertyNames.ORDERING_KEY, key);
          var _ = pipeline.send(value.build().toBuilder().oneWay(true).build());
        }
      }
      pipeline.flush();
      settle();
    }

    assertInQueuesOf(layout(), "0a", "0b", "1a", "1b", "2a", "2b");
  }

  private void open(BrokerSettings settings, boolean upgraded) {
    cluster = new CatalogCluster(3, settings, upgraded);
    IntStream.range(0, 3).forEach(this::connect);
    cluster.settle();
  }

  private void restart(int shard) {
    cluster.start(shard);
    connect(shard);
  }

  private void connect(int shard) {
    cluster.broker(shard).startForwarding();
  }

  private void settle() {
    for (int i = 0; i < 6; i++) {
      cluster.settle();
    }
  }

  private void place(String topic, int queues, Integer... shards) {
    cluster
        .catalog()
        .change(
            it -> it.put(CatalogKind.TOPIC, topic, TopicConfig.of(topic, queues), Set.of(shards)));
  }

  private TopicLayout layout() {
    return cluster.catalog().image().topic("orders").orElseThrow().layout();
  }

  private void forward(String body) {
    KEYS.stream()
        .map(key -> forwarded(key, body))
        .collect(Collectors.groupingBy(ForwardedMessage::shard))
        .values()
        .forEach(new ForwardWriter(cluster.storage(0), cluster.time().nowMs())::forward);
  }

  private ForwardedMessage forwarded(String key, String body) {
    TopicLayout.Target target = layout().queueOf(key);
    Message message =
        SampleMessages.builder(new QueueId("orders", target.queue()), body)
            .propertiesText(MessageProperties.format(Map.of(PropertyNames.ORDERING_KEY, key)))
            .build();
    return new ForwardedMessage(target.shard(), message, 0);
  }

  private void assertInQueuesOf(TopicLayout layout, String... bodies) {
    for (String key : KEYS) {
      TopicLayout.Target target = layout.queueOf(key);
      assertThat(messages(target.shard(), "orders", target.queue()))
          .as(key)
          .filteredOn(it -> it.property(PropertyNames.ORDERING_KEY).equals(Optional.of(key)))
          .map(SampleMessages::textOf)
          .containsExactly(bodies);
    }
    assertThat(everywhere("orders")).hasSize(KEYS.size() * bodies.length);
  }

  private void start(int shard, String key) {
    send(
        shard,
        "{\"saga\":\"trip\",\"key\":\"%s\",\"steps\":[{\"name\":\"room\",\"command\":1}]}"
            .formatted(key));
  }

  private void send(int shard, String event) {
    BrokerFixture.get(
        cluster.broker(shard).sending().send(Requests.to(SagaDesk.TOPIC).body(event).build()));
  }

  private static String replyTo(Message command) {
    return "{"
        + TOKEN.matcher(SampleMessages.textOf(command)).results().findFirst().orElseThrow().group()
        + ",\"done\":1}";
  }

  private IntStream shards() {
    return IntStream.iterate(0, it -> cluster.broker(it) != null, it -> it + 1);
  }

  private long total(String statistic) {
    return shards().mapToLong(it -> cluster.broker(it).statistics().get(statistic)).sum();
  }

  private List<Message> everywhere(String topic) {
    List<Message> all = new ArrayList<>();
    shards()
        .forEach(shard ->
            IntStream.range(0, 16).forEach(queue -> all.addAll(messages(shard, topic, queue))));
    return all;
  }

  private List<Message> messages(int shard, String topic, int queue) {
    try (MessageBatch batch =
        cluster
            .storage(shard)
            .log()
            .read(new QueueId(topic, queue), 0, new ReadLimits(1_000, 1 << 24))) {
      return batch.messages().stream().map(Message::copy).toList();
    }
  }
}
