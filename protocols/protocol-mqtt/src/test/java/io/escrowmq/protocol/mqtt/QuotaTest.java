package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.settings.RetainedLimits;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.devices.DeviceDesk;
import io.escrowmq.spi.protocol.devices.DeviceTrouble;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.LoggerFactory;

/** The limits on filters and retained messages, for each user and in total. */
final class QuotaTest {
  private static final int QUOTA_EXCEEDED = 0x97;

  private static MqttTestClient as(MqttFixture own, String user) {
    if (own.broker.authority().principal(user).isEmpty()) {
      own.broker
          .authority()
          .users()
          .create(
              new User(
                  user, new Secret("secret-of-" + user), User.Type.SUPER, User.Status.ENABLED));
    }
    return own.connect(ConnectBuilder.of("").as(user, "secret-of-" + user));
  }

  private static List<String> nearLimits(MqttFixture own) {
    return own.desk().troubles().stream()
        .filter(it -> it.kind() == DeviceTrouble.Kind.LIMIT_NEAR)
        .map(it -> it.subject() + " " + it.user())
        .toList();
  }

  @Test
  void fiveThousandFiltersSurviveACrashAndAreNotRewrittenForADelivery() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient publisher = own.device();
      MqttTestClient home = own.connect(ConnectBuilder.of("home").durable());
      Object[] filters =
          IntStream.range(0, 5_000).mapToObj(it -> PacketBytes.bytes("home/" + it, 2)).toArray();
      assertThat(
              home.send(PacketBytes.packet(0x82, (short) 1, 0, filters))
                  .expect(ServerPacket.SUBACK)
                  .codes())
          .hasSize(5_000)
          .containsOnly(2);
      publisher.publishQos2("home/1", "first");
      home.take();
      List<TableRow> snapshot =
          own.storage.tables().scan("device-session-parts", Bytes.EMPTY, Optional.empty(), 100);

      publisher.publishQos2("home/4999", "once");
      assertThat(home.take().text()).isEqualTo("once");
      home.unsubscribe("home/2");
      home.subscribe("added", 1);

      assertThat(
              own.storage.tables().scan("device-session-parts", Bytes.EMPTY, Optional.empty(), 100))
          .isNotEmpty()
          .isEqualTo(snapshot);
      own.crash();
      MqttTestClient later = own.device();
      later.publish("home/2", "unsubscribed");
      later.publish("home/3", "kept");
      later.publish("added", "added");
      assertThat(WithServer.take(own.connect(ConnectBuilder.of("home").durable()), 2))
          .containsExactlyInAnyOrder("kept", "added");
    }
  }

  @Test
  void aSessionHasAsManyFiltersAsTheSettingAllows() throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("max-filters-per-session", "5"))) {
      MqttTestClient client = own.device();
      IntStream.range(0, 4).forEach(it -> client.subscribe("a/" + it, 0));

      assertThat(nearLimits(own)).containsExactly("escrowmq.mqtt.max-filters-per-session ");
      assertThat(Stream.of("a/4", "a/5", "a/0").map(it -> client.subscribe(it, 1).code()))
          .containsExactly(1, QUOTA_EXCEEDED, 1);
    }
  }

  private static long subscribeUntilRefused(MqttTestClient client) {
    return IntStream.range(100, 1_000)
        .takeWhile(it -> client.subscribe("a/" + it, 0).code() != QUOTA_EXCEEDED)
        .count();
  }

  @Test
  void filtersTakeAShareOfTheHeapUntilTheirConnectionEnds() throws Exception {
    try (MqttFixture own =
        MqttFixture.withUsers(MqttFixture.queues(1), Map.of("max-filter-memory", "32KB"))) {
      MqttTestClient first = as(own, "bob");

      assertThat(subscribeUntilRefused(first)).isEqualTo(20);
      assertThat(subscribeUntilRefused(as(own, "bob"))).isZero();
      assertThat(nearLimits(own)).containsExactly("escrowmq.mqtt.max-filter-memory-per-user bob");
      assertThat(subscribeUntilRefused(as(own, "ann"))).isEqualTo(20);
      assertThat(subscribeUntilRefused(as(own, "eve"))).isOne();
      first.disconnect();
      assertThat(subscribeUntilRefused(as(own, "bob"))).isEqualTo(20);
    }
  }

  private static MqttFixture withLimits(RetainedLimits limits) {
    return MqttFixture.withUsers(MqttFixture.queues(1).withRetained(limits), Map.of());
  }

  @ParameterizedTest
  @CsvSource({"3, 2, 9999, 9999, max-messages", "99, 99, 320, 220, max-memory"})
  void retainedMessagesHaveAShareForEachUser(
      long count, long perUser, long bytes, long bytesPerUser, String setting) throws Exception {
    try (MqttFixture own =
        withLimits(new RetainedLimits(count, perUser, bytes, bytesPerUser, 10))) {
      MqttTestClient bob = as(own, "bob");
      MqttTestClient ann = as(own, "ann");

      assertThat(Stream.of("a/1", "a/2", "a/3", "a/1").map(it -> bob.retain(it, "x").code()))
          .containsExactly(0, 0, QUOTA_EXCEEDED, 0);
      assertThat(nearLimits(own)).containsExactly("escrowmq.retained." + setting + "-per-user bob");
      assertThat(Stream.of("b/1", "b/2").map(it -> ann.retain(it, "x").code()))
          .containsExactly(0, QUOTA_EXCEEDED);
      assertThat(ann.retain("b/1", "x".repeat(11)).code()).isEqualTo(0x83);
      bob.retain("a/1", "");
      assertThat(bob.retain("a/3", "x").code()).isZero();
      assertThat(own.desk().deleteRetained("a/#")).isEqualTo(2);
      assertThat(nearLimits(own)).isEmpty();
    }
  }

  @Test
  void retainedRowsOfTheFirstFormatCountAgainstTheTotalOnly() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      own.device().retain("old/a", "kept");
      own.storage
          .write(
              WriteBatch.of(
                  new Mutation.Put(
                      "device-retained-paths", Bytes.utf8("old/a"), Bytes.of((byte) 1))))
          .toCompletableFuture()
          .join();
      own.broker.close();

      try (MessageBroker restarted =
          MessageBroker.start(MqttFixture.queues(1), own.storage, TimeSource.system())) {
        assertThat(restarted.operations().deviceAdmin().listRetained("+/a", "", 10).messages())
            .extracting(
                DeviceDesk.Retained::path,
                DeviceDesk.Retained::user,
                DeviceDesk.Retained::sizeBytes)
            .containsExactly(tuple("old/a", "", 4));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"max-filters-per-session, 2", "max-filter-memory, 60KB"})
  void aRefusedSharedFilterWritesNothing(String setting, String value) throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of(setting, value))) {
      MqttTestClient client = own.device();
      client.publish("jobs", "x");
      Object[] filters =
          Stream.of("a/jobs/#", "b/missing/#", "c/jobs/#", "d/missing/#")
              .map(it -> PacketBytes.bytes("$share/" + it, 1))
              .toArray();

      ServerPacket answer =
          client.send(PacketBytes.packet(0x82, (short) 1, 0, filters)).expect(ServerPacket.SUBACK);

      assertThat(answer.codes()).containsExactly(1, 1, QUOTA_EXCEEDED, QUOTA_EXCEEDED);
      assertThat(own.broker.offsets().committed("c", new QueueId("jobs", 0), false)).isEmpty();
      assertThat(own.rows("device-shares")).isOne();
    }
  }

  @Test
  void aThousandSharedSubscriptionsCanWaitForTheirTopics() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      own.broker
          .devices()
          .rows()
          .write(
              IntStream.range(0, 999)
                  .<Mutation>mapToObj(it ->
                      new Mutation.Put(
                          "device-shares", Bytes.utf8("$share/g/t" + it), Bytes.of((byte) 1)))
                  .toList())
          .toCompletableFuture()
          .join();
      MqttTestClient client = own.device();

      assertThat(
              Stream.of("last", "beyond", "t0")
                  .map(it -> client.subscribe("$share/g/" + it, 1).code()))
          .containsExactly(1, 0x83, 1);
      client.publish("beyond", "creates the topic");
      assertThat(client.subscribe("$share/g/beyond", 1).code()).isOne();
    }
  }

  @Test
  void theLogTellsALimitFromAMissingPermission() throws Exception {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger(MqttServer.class);
    lines.start();
    log.addAppender(lines);
    try (MqttFixture own = MqttFixture.with(Map.of("max-filters-per-session", "1"))) {
      MqttTestClient client = own.device();
      client.subscribe("a", 0);
      client.subscribe("b", 0);
      client.publish("$SYS/x", "x");
    } finally {
      log.detachAppender(lines);
    }
    // Only the first refusal of each kind is logged at once.
    assertThat(lines.list)
        .map(ILoggingEvent::getFormattedMessage)
        .anyMatch(it -> it.contains("1 filters, which is the limit"))
        .anyMatch(it -> it.contains("belong to the server"));
  }
}
