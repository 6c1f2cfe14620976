package io.escrowmq.protocol.grpc;

import static io.escrowmq.protocol.grpc.WireClient.bodies;
import static io.escrowmq.protocol.grpc.WireClient.consuming;
import static io.escrowmq.protocol.grpc.WireClient.named;
import static io.escrowmq.protocol.grpc.WireClient.producing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.protocol.grpc.WireClient.Stream;
import io.escrowmq.protocol.grpc.v2.ClientType;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.EndTransactionRequest;
import io.escrowmq.protocol.grpc.v2.EndTransactionResponse;
import io.escrowmq.protocol.grpc.v2.HeartbeatRequest;
import io.escrowmq.protocol.grpc.v2.Language;
import io.escrowmq.protocol.grpc.v2.Message;
import io.escrowmq.protocol.grpc.v2.MessageType;
import io.escrowmq.protocol.grpc.v2.NotifyClientTerminationRequest;
import io.escrowmq.protocol.grpc.v2.RecoverOrphanedTransactionCommand;
import io.escrowmq.protocol.grpc.v2.RetryPolicy;
import io.escrowmq.protocol.grpc.v2.SendMessageResponse;
import io.escrowmq.protocol.grpc.v2.Settings;
import io.escrowmq.protocol.grpc.v2.TelemetryCommand;
import io.escrowmq.protocol.grpc.v2.TransactionResolution;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.escrowmq.tx.rules.CheckPolicy;
import io.escrowmq.tx.rules.CheckRules;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Telemetry streams: settings, check-backs, and the effects of a client's disconnect. */
final class StreamIT {

  private final GrpcFixture fixture =
      new GrpcFixture(
              BrokerSettings.DEFAULT.withChecks(
                  new CheckPolicy(
                      CheckRules.regular(
                          Duration.ofMillis(100), Duration.ofMillis(100), 100, Duration.ofDays(1)),
                      100,
                      100,
                      Duration.ZERO)),
              Map.of())
          .topic("t", 1);
  private final WireClient client = fixture.client("c");

  @AfterEach
  void stop() {
    client.close();
    fixture.close();
  }

  private SendMessageResponse half(String body) {
    Message.Builder message = client.message("t", body);
    message.getSystemPropertiesBuilder().setMessageType(MessageType.TRANSACTION);
    return client.send(message);
  }

  private EndTransactionResponse end(String transaction, TransactionResolution how) {
    return client
        .calls()
        .endTransaction(
            EndTransactionRequest.newBuilder()
                .setTopic(named("t"))
                .setMessageId("m")
                .setTransactionId(transaction)
                .setResolution(how)
                .build());
  }

  @Test
  void aConsumerHearsHowItsGroupConsumes() throws Exception {
    GroupConfig group = GroupConfig.of("g", 5);
    fixture.broker.operations().groups().createOrUpdate(group);
    Settings settings =
        client.telemetry(consuming(ClientType.PUSH_CONSUMER, "g", "t")).next().getSettings();
    assertThat(settings.getBackoffPolicy().getMaxAttempts()).isEqualTo(6);
    assertThat(settings.getSubscription().getFifo()).isFalse();
    assertThat(settings.getSubscription().getReceiveBatchSize()).isPositive();
    assertThat(fixture.broker.groups().members("g")).containsExactly("c");
  }

  /**
   * Without an exponential backoff, the Node.js client gives up on an ordered message at its first
   * failure.
   */
  @Test
  void aClientThatReadsNoListOfDelaysIsToldARule() throws Exception {
    Settings.Builder asked = consuming(ClientType.PUSH_CONSUMER, "g", "t").toBuilder();
    assertThat(client.telemetry(asked.build()).next().getSettings().getBackoffPolicy())
        .matches(RetryPolicy::hasCustomizedBackoff);
    asked.getUserAgentBuilder().setLanguage(Language.NODE_JS);
    RetryPolicy rule = client.telemetry(asked.build()).next().getSettings().getBackoffPolicy();
    assertThat(rule.getMaxAttempts()).isEqualTo(17);
    assertThat(rule.getExponentialBackoff().getInitial()).isEqualTo(ProtobufTimes.duration(10_000));
  }

  @Test
  void aHeartbeatNeedsSettingsFirst() throws Exception {
    HeartbeatRequest beat =
        HeartbeatRequest.newBuilder().setClientType(ClientType.PRODUCER).build();
    assertThat(client.calls().heartbeat(beat).getStatus().getCode())
        .isEqualTo(Code.UNRECOGNIZED_CLIENT_TYPE);
    client.telemetry(producing("t")).next();
    assertThat(client.calls().heartbeat(beat).getStatus().getCode()).isEqualTo(Code.OK);
  }

  @Test
  void aClientThatMayHaveMissedItsSettingsHearsThemAgain() throws Exception {
    Settings.Builder asked = producing("t").toBuilder();
    asked.getUserAgentBuilder().setLanguage(Language.NODE_JS);
    Stream stream = client.telemetry(asked.build());
    Settings told = stream.next().getSettings();
    HeartbeatRequest beat =
        HeartbeatRequest.newBuilder().setClientType(ClientType.PRODUCER).build();
    assertThat(client.calls().heartbeat(beat).getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(stream.next().getSettings()).isEqualTo(told);
  }

  @Test
  void aTransactionEndsOnceAndSaysHow() {
    String transaction = half("x").getEntries(0).getTransactionId();
    assertThat(end(transaction, TransactionResolution.COMMIT).getStatus().getCode())
        .isEqualTo(Code.OK);
    assertThat(end(transaction, TransactionResolution.COMMIT).getStatus().getCode())
        .as("repeated")
        .isEqualTo(Code.OK);
    assertThat(end(transaction, TransactionResolution.ROLLBACK).getStatus())
        .satisfies(status -> {
          assertThat(status.getCode()).isEqualTo(Code.PRECONDITION_FAILED);
          assertThat(status.getMessage()).contains("COMMIT");
        });
    assertThat(end("nonsense", TransactionResolution.COMMIT).getStatus().getCode())
        .isEqualTo(Code.INVALID_TRANSACTION_ID);
    assertThat(bodies(client.receive(client.receiving("g", "t")))).containsExactly("x");
  }

  @Test
  void anyClientThatSendsToTheTopicIsAskedAboutAnOrphan() throws Exception {
    half("x");
    try (WireClient other = fixture.client("other")) {
      Stream stream = other.telemetry(producing("t"));
      // An orphan that is due already can overtake the settings.
      TelemetryCommand first = stream.next();
      TelemetryCommand second = stream.next();
      assertThat(first.hasSettings() || second.hasSettings()).isTrue();
      RecoverOrphanedTransactionCommand question =
          (first.hasSettings() ? second : first).getRecoverOrphanedTransactionCommand();
      assertThat(question.getMessage().getBody().toStringUtf8()).isEqualTo("x");
      assertThat(question.getMessage().getTopic()).isEqualTo(named("t"));
      assertThat(
              end(question.getTransactionId(), TransactionResolution.COMMIT).getStatus().getCode())
          .isEqualTo(Code.OK);
    }
    assertThat(bodies(client.receive(client.receiving("g", "t")))).containsExactly("x");
  }

  @Test
  void whatAPushConsumerHadIsForOthersWhenItLeaves() throws Exception {
    client.telemetry(consuming(ClientType.PUSH_CONSUMER, "g", "t")).next();
    client.send(client.message("t", "x"));
    assertThat(bodies(client.receive(client.receiving("g", "t").setAutoRenew(true))))
        .containsExactly("x");
    try (WireClient other = fixture.client("other")) {
      NotifyClientTerminationRequest leave =
          NotifyClientTerminationRequest.newBuilder().setGroup(named("g")).build();
      assertThat(client.calls().notifyClientTermination(leave).getStatus().getCode())
          .isEqualTo(Code.OK);
      List<Message> got = other.receive(other.receiving("g", "t"));
      assertThat(bodies(got)).containsExactly("x");
      assertThat(got.getFirst().getSystemProperties().getDeliveryAttempt()).isEqualTo(2);
    }
    await()
        .atMost(WireClient.AWAIT_TIMEOUT)
        .untilAsserted(() -> assertThat(fixture.broker.groups().members("g")).isEmpty());
  }

  /** The Go and C# clients do not reopen a lost stream promptly. */
  @Test
  void aConsumerThatLostItsStreamGoesOnByItsHeartbeats() throws Exception {
    HeartbeatRequest beat = HeartbeatRequest.newBuilder().setGroup(named("g")).build();
    WireClient.Stream stream = client.telemetry(consuming(ClientType.PUSH_CONSUMER, "g", "t"));
    stream.next();
    client.send(client.message("t", "x"));
    var got = client.receive(client.receiving("g", "t").setAutoRenew(true));
    stream.lose();
    await()
        .atMost(WireClient.AWAIT_TIMEOUT)
        .until(() -> fixture.broker.groups().members("g").isEmpty());
    assertThat(client.calls().heartbeat(beat).getStatus().getCode()).isEqualTo(Code.OK);
    assertThat(fixture.broker.groups().members("g")).containsExactly("c");
    assertThat(fixture.server.statistics())
        .containsEntry("clients", 0L)
        .containsEntry("messages-held", 1L);
    Message message = got.getFirst();
    assertThat(client.acknowledge("g", message).getStatus().getCode()).isEqualTo(Code.OK);

    client.telemetry(consuming(ClientType.PUSH_CONSUMER, "g", "t")).next();
    assertThat(fixture.server.statistics()).containsEntry("clients", 1L);
    assertThat(fixture.broker.groups().members("g")).containsExactly("c");
  }

  /**
   * Client 5.0.3 sends no long-polling timeout, so the wait is derived from the call's deadline.
   */
  @Test
  void whoeverWaitsIsAnsweredWellBeforeItGivesUp() {
    List<Long> waitsMs = new CopyOnWriteArrayList<>();
    try (ProtocolServer server = fixture.listenerRecordingWaits(waitsMs);
        WireClient old =
            new WireClient(server.endpoints().get("grpc").getPort(), "old", Map.of())) {
      assertThat(old.first(old.receiving("g", "t").clearLongPollingTimeout()).getStatus().getCode())
          .isEqualTo(Code.MESSAGE_NOT_FOUND);
    }
    assertThat(waitsMs).hasSize(1);
    assertThat(waitsMs.getFirst()).isBetween(1_000L, WireClient.AWAIT_TIMEOUT.toMillis() - 2_000);
  }

  @Test
  void aConsumerThatIsGoneLosesNoMessage() throws Exception {
    try (WireClient lost = fixture.client("lost")) {
      var answer =
          lost.calls()
              .receiveMessage(
                  lost.receiving("g", "t")
                      .setInvisibleDuration(ProtobufTimes.duration(2_000))
                      .build());
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(
              () -> assertThat(fixture.broker.consuming().popping().waiting("g", "t", -1)).isOne());
      lost.close();
      assertThat(answer).isNotNull();
    }
    client.send(client.message("t", "x"));
    assertThat(bodies(client.receive(client.receiving("g", "t")))).containsExactly("x");
  }
}
