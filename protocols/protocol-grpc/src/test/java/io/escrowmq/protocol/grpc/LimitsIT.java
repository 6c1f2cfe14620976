package io.escrowmq.protocol.grpc;

import static io.escrowmq.protocol.grpc.WireClient.consuming;
import static io.escrowmq.protocol.grpc.WireClient.producing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.protocol.grpc.v2.ClientType;
import io.escrowmq.protocol.grpc.v2.Code;
import io.escrowmq.protocol.grpc.v2.Encoding;
import io.escrowmq.protocol.grpc.v2.Message;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc;
import io.escrowmq.protocol.grpc.v2.MessagingServiceGrpc.MessagingServiceBlockingStub;
import io.escrowmq.protocol.grpc.v2.QueryRouteRequest;
import io.escrowmq.protocol.grpc.v2.QueryRouteResponse;
import io.escrowmq.protocol.grpc.v2.ReceiveMessageResponse;
import io.escrowmq.protocol.grpc.v2.SendMessageRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.storage.MessageFormat;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.zip.DeflaterOutputStream;
import org.junit.jupiter.api.Test;

/** The limits on requests and memory, and the shutdown of the listener. */
final class LimitsIT {

  private static GrpcFixture with(String... options) {
    Map<String, String> all = new java.util.HashMap<>();
    for (int i = 0; i < options.length; i += 2) {
      all.put(options[i], options[i + 1]);
    }
    return new GrpcFixture(BrokerSettings.DEFAULT, all).topic("t", 1);
  }

  @Test
  void aConnectionTooManyIsClosed() throws Exception {
    try (GrpcFixture fixture = with("max-connections-per-address", "1");
        WireClient client = fixture.client("c")) {
      assertThat(client.send(client.message("t", "x")).getStatus().getCode()).isEqualTo(Code.OK);
      try (Socket second = new Socket(InetAddress.getLoopbackAddress(), fixture.port())) {
        InputStream in = second.getInputStream();
        assertThat(in.read()).isEqualTo(-1);
      }
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(
              () -> assertThat(fixture.server.statistics()).containsEntry("connections", 1L));
      assertThat(fixture.server.statistics()).containsEntry("connections-refused-total", 1L);
    }
  }

  @Test
  void aRequestTooLongIsRefusedAndTheConnectionGoesOn() {
    try (GrpcFixture fixture = with("max-frame-size", "4KB");
        WireClient client = fixture.client("c")) {
      assertThat(client.send(client.message("t", "x".repeat(1_000_000))).getStatus().getCode())
          .isEqualTo(Code.PAYLOAD_TOO_LARGE);
      assertThat(client.send(client.message("t", "x")).getStatus().getCode()).isEqualTo(Code.OK);
    }
  }

  /** The size limit applies to the decompressed request, for every method. */
  @Test
  void aRequestThatUnpacksToTooMuchIsRefused() throws Exception {
    try (GrpcFixture fixture = with("max-frame-size", "64KB");
        WireClient client = fixture.client("c")) {
      MessagingServiceBlockingStub packed = client.calls().withCompression("gzip");
      SendMessageRequest.Builder send =
          SendMessageRequest.newBuilder().addMessages(client.message("t", "x".repeat(10_000)));
      assertThat(packed.sendMessage(send.build()).getStatus().getCode()).isEqualTo(Code.OK);

      String much = "x".repeat(1_000_000);
      send.addMessages(client.message("t", much));
      assertThat(packed.sendMessage(send.build()).getStatus().getCode())
          .isEqualTo(Code.PAYLOAD_TOO_LARGE);
      var receive = client.receiving("g", "t").setAttemptId(much).build();
      assertThat(packed.receiveMessage(receive).next().getStatus().getCode())
          .isEqualTo(Code.PAYLOAD_TOO_LARGE);
      WireClient.Stream stream = client.telemetry("gzip", producing(much));
      stream.finish();
      assertThat(stream.end()).contains("PAYLOAD_TOO_LARGE");
      assertThat(client.telemetry("identity", producing(much)).end()).contains("PAYLOAD_TOO_LARGE");
    }
  }

  /** Two bytes on the wire can become an object of a hundred bytes. */
  @Test
  void aRequestOfManySmallPartsIsRefused() {
    try (GrpcFixture fixture = with();
        WireClient client = fixture.client("c")) {
      var parts =
          Collections.nCopies(RequestSizeEstimate.MAX_VALUES + 1, Message.getDefaultInstance());
      SendMessageRequest request = SendMessageRequest.newBuilder().addAllMessages(parts).build();
      assertThat(client.calls().sendMessage(request).getStatus().getCode())
          .isEqualTo(Code.PAYLOAD_TOO_LARGE);
    }
  }

  @Test
  void bodiesThatUnpackToTooMuchTogetherAreRefused() throws Exception {
    try (GrpcFixture fixture = with();
        WireClient client = fixture.client("c")) {
      Message.Builder[] three = new Message.Builder[3];
      for (int i = 0; i < three.length; i++) {
        three[i] = client.packed("t", new byte[ClientSettingsFactory.MAX_BODY_BYTES / 2 - 1_000]);
      }
      assertThat(client.send(three[0], three[1]).getStatus().getCode()).isEqualTo(Code.OK);
      assertThat(client.send(three).getStatus().getCode()).isEqualTo(Code.MESSAGE_BODY_TOO_LARGE);
    }
  }

  /** Remoting clients compress with zlib, which not every gRPC client can read. */
  @Test
  void aStoredBodyIsUnpackedOnlyIfItStaysOfUsualLength() throws Exception {
    try (GrpcFixture fixture = with();
        WireClient client = fixture.client("c")) {
      for (int mib : new int[] {1, 17}) {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream packing = new DeflaterOutputStream(packed)) {
          packing.write(new byte[mib << 20]);
        }
        fixture
            .broker
            .sending()
            .send(
                new SendRequestBuilder("t")
                    .flags(0, MessageFormat.FLAG_COMPRESSED)
                    .contents("", ByteBuffer.wrap(packed.toByteArray()))
                    .build())
            .toCompletableFuture()
            .join();
        Message got = client.receive(client.receiving("g", "t")).getFirst();
        boolean unpacked = mib == 1;
        assertThat(got.getBody().size()).isEqualTo(unpacked ? mib << 20 : packed.size());
        assertThat(got.getSystemProperties().getBodyEncoding())
            .isEqualTo(unpacked ? Encoding.IDENTITY : Encoding.GZIP);
      }
    }
  }

  /**
   * A single request may exceed the memory limit, so that a small limit does not block all clients.
   */
  @Test
  void aRequestWithoutRoomIsRefusedAsOverload() {
    try (GrpcFixture fixture = with("max-unfinished-size", "100KB");
        WireClient client = fixture.client("c")) {
      Message.Builder large = client.message("t", "x".repeat(1_000_000));
      assertThat(client.send(large).getStatus().getCode()).isEqualTo(Code.OK);
      Context.CancellableContext waiting = Context.current().withCancellation();
      var receive = client.receiving("g", "t2");
      receive.getFilterExpressionBuilder().setExpression("x".repeat(10_000));
      fixture.topic("t2", 1);
      waiting.run(() -> {
        Iterator<ReceiveMessageResponse> _ = client.calls().receiveMessage(receive.build());
      });
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> fixture.broker.consuming().popping().waiting("g", "t2", -1) == 1);
      assertThat(client.send(large).getStatus().getCode()).isEqualTo(Code.TOO_MANY_REQUESTS);
      MessagingServiceBlockingStub packed = client.calls().withCompression("gzip");
      assertThat(
              packed
                  .sendMessage(SendMessageRequest.newBuilder().addMessages(large).build())
                  .getStatus()
                  .getCode())
          .isEqualTo(Code.TOO_MANY_REQUESTS);
      waiting.cancel(null);
      assertThat(client.send(client.message("t", "x")).getStatus().getCode()).isEqualTo(Code.OK);
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThat(fixture.server.statistics()).containsEntry("frames-unfinished-bytes", 0L));
    }
  }

  @Test
  void whoeverWaitsIsAnsweredWhenTheServerStops() throws Exception {
    try (GrpcFixture fixture = with();
        WireClient client = fixture.client("c")) {
      WireClient.Stream stream = client.telemetry(producing("t"));
      stream.next();
      Iterator<ReceiveMessageResponse> answer =
          client.calls().receiveMessage(client.receiving("g", "t").build());
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(
              () -> assertThat(fixture.broker.consuming().popping().waiting("g", "t", -1)).isOne());
      fixture.server.drain(Duration.ofSeconds(30));
      assertThat(answer.next().getStatus().getCode()).isEqualTo(Code.MESSAGE_NOT_FOUND);
      assertThat(stream.end()).contains("UNAVAILABLE");
      assertThat(fixture.server.endpoints()).isEmpty();
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThat(fixture.server.statistics())
                  .containsEntry("clients", 0L)
                  .containsEntry("receives-waiting", 0L));
    }
  }

  /**
   * Push consumers poll again immediately, and a connection still accepts calls for a moment after
   * the shutdown has begun.
   */
  @Test
  void whoeverAsksAgainAtOnceDoesNotHoldUpTheStop() throws Exception {
    int asking = 50;
    try (GrpcFixture fixture = with();
        WireClient client = fixture.client("c");
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      client.telemetry(producing("t")).next();
      List<Future<Status.Code>> ends =
          IntStream.range(0, asking)
              .mapToObj(_ -> threads.submit(() -> askUntilTheEnd(client)))
              .toList();
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThat(fixture.broker.consuming().popping().waiting("g", "t", -1))
                  .isEqualTo(asking));
      long begin = System.nanoTime();
      fixture.server.drain(Duration.ofSeconds(40));
      assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(30));
      fixture.server.close();
      assertThat(ends)
          .allSatisfy(
              end -> assertThat(end.get(60, TimeUnit.SECONDS)).isEqualTo(Status.Code.UNAVAILABLE));
    }
  }

  private static Status.Code askUntilTheEnd(WireClient client) {
    while (true) {
      try {
        ReceiveMessageResponse _ =
            client.first(
                client.receiving("g", "t").setLongPollingTimeout(ProtobufTimes.duration(40_000)));
      } catch (StatusRuntimeException e) {
        return e.getStatus().getCode();
      }
    }
  }

  @Test
  void aTakenPortAndAWrongSettingAreToldAtTheStart() {
    try (GrpcFixture fixture = with()) {
      String port = Integer.toString(fixture.port());
      assertThatThrownBy(() -> with("port", port).close())
          .isInstanceOf(BrokerException.class)
          .hasMessageContaining(port);
    }
    assertThatThrownBy(() -> with("prot", "1").close())
        .isInstanceOf(BrokerException.class)
        .hasMessageContaining("escrowmq.grpc.prot");
  }

  @Test
  void topicsOfOneClientAddUp() throws Exception {
    try (GrpcFixture fixture = with("max-subscriptions-per-client", "3");
        WireClient client = fixture.client("c")) {
      WireClient.Stream stream = client.telemetry(producing("a", "b"));
      stream.next();
      stream.say(producing("b", "c"));
      stream.next();
      stream.say(producing("d"));
      assertThat(stream.end()).contains("max-subscriptions-per-client");

      WireClient.Stream consumer = client.telemetry(consuming(ClientType.PUSH_CONSUMER, "g1", "t"));
      consumer.next();
      consumer.say(consuming(ClientType.PUSH_CONSUMER, "g2", "t"));
      consumer.next();
      assertThat(fixture.broker.groups().members("g1")).isEmpty();
      assertThat(fixture.broker.groups().members("g2")).containsExactly("c");
    }
  }

  @Test
  void answersThatNobodyTakesAreCounted() {
    try (GrpcFixture fixture = with().topic("wide", 4_000)) {
      ManagedChannel channel =
          NettyChannelBuilder.forAddress("127.0.0.1", fixture.port())
              .usePlaintext()
              .flowControlWindow(1_000)
              .build();
      Metadata headers = new Metadata();
      headers.put(GrpcAuthenticator.headerKey("x-mq-client-id"), "c");
      ClientCall<QueryRouteRequest, QueryRouteResponse> deaf =
          channel.newCall(MessagingServiceGrpc.getQueryRouteMethod(), CallOptions.DEFAULT);
      deaf.start(new ClientCall.Listener<>() {}, headers);
      deaf.sendMessage(QueryRouteRequest.newBuilder().setTopic(WireClient.named("wide")).build());
      deaf.halfClose();
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> fixture.server.statistics().get("answers-unsent-bytes") > 100_000);
      deaf.cancel("enough", null);
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> fixture.server.statistics().get("answers-unsent-bytes") == 0);
      channel.shutdownNow();
    }
  }

  @Test
  void aSlowReceiverIsNotSentMoreThanItTakes() throws Exception {
    try (GrpcFixture fixture = with();
        WireClient client = fixture.client("c")) {
      client.telemetry(consuming(ClientType.PUSH_CONSUMER, "g", "t")).next();
      for (int i = 0; i < 8; i++) {
        client.send(client.message("t", i + "x".repeat(1_000_000)));
      }
      Iterator<ReceiveMessageResponse> answer =
          client.calls().receiveMessage(client.receiving("g", "t").setAutoRenew(true).build());
      assertThat(answer.next().getStatus().getCode()).isEqualTo(Code.OK);
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> fixture.server.statistics().get("answers-unsent-bytes") > 0);
      int messages = 0;
      while (answer.hasNext()) {
        messages += answer.next().hasMessage() ? 1 : 0;
      }
      assertThat(messages).isPositive();
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThat(fixture.server.statistics()).containsEntry("answers-unsent-bytes", 0L));
    }
  }
}
