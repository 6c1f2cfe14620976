package io.escrowmq.clienttests.protocols;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.Sender;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import io.escrowmq.spi.protocol.testkit.SteadyRate;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Quotas as the clients of each protocol experience them. CoAP has the same tests in its own
 * module.
 */
@Tag("campaign")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class QuotasIT {

  private static final int IN = 20;
  private static final int OUT = 10;

  /** After a stall a client may use one second's quota at once, which must be well below 5 %. */
  private static final int SECONDS = 60;

  /** On a busy machine, one sender that waits for its responses stays below the quota by itself. */
  private static final int SENDERS = 4;

  private static final Duration DEADLINE = Duration.ofMinutes(3);

  private final List<ProtocolUnderTest> protocols =
      List.of(
          new RemotingProtocol(),
          new LightProtocol(),
          new GrpcProtocol(),
          new HttpProtocol(),
          new MqttProtocol());
  private final ServerUnderTest.Shared server =
      new PackagedServerSource("--escrowmq.mqtt.port=0", "--escrowmq.mqtt.shared-from-oldest=true")
          .shared(protocols);
  private final RestClient rest =
      new RestClient(server, RestProtocol.ID, PackagedServer.ADMINISTRATOR);

  @AfterAll
  void stop() {
    server.close();
  }

  /**
   * A send that fails ends the test: a client that waits for its responses is slowed, never
   * refused.
   */
  @Test
  void everyProtocolKeepsTheQuotaOfAUserWithinFivePercent() throws Exception {
    runAll(protocols.stream().<Callable<Boolean>>map(it -> () -> keepsRates(it)).toList());
    assertThat(rest.call("GET", "/actuator/prometheus", "").body())
        .containsPattern(
            "escrowmq_quota_delays_total\\{.*name=\"rate-grpc\",quota=\"messages-in\".*} [1-9]");
  }

  private boolean keepsRates(ProtocolUnderTest protocol) throws Exception {
    String name = "rate-" + protocol.id();
    Login login = user(name, "{\"messagesIn\":%s,\"messagesOut\":%s}".formatted(IN, OUT));
    SteadyRate sent = new SteadyRate(3 * IN, SECONDS * IN);
    SteadyRate received = new SteadyRate(4 * OUT, SECONDS * OUT);
    try (AutoCloseable _ =
        protocol.receiver(
            server, login, new ProtocolUnderTest.Wish(name, name, false), _ -> received.count())) {
      sendUntilComplete(protocol, server, login, sent);
      await().atMost(DEADLINE).until(received::isComplete);
    }
    assertRate(name + " in", sent, IN);
    assertRate(name + " out", received, OUT);
    return true;
  }

  @Test
  void recordBatchesAndMqttSubscriptionsKeepTheQuotaOfATopic() throws Exception {
    Login login = user("batches", "{\"connections\":-1}");
    put("topics/batches", "{\"messagesIn\":100,\"messagesOut\":50}");
    SteadyRate sent = new SteadyRate(300, SECONDS * 100);
    SteadyRate received = new SteadyRate(150, SECONDS * 50);
    try (Sender sender = new LightProtocol().sender(server, login);
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        MqttTestClient device =
            MqttTestClient.connect(
                server.address(MqttProtocol.ID),
                ConnectBuilder.of("").as(login.user(), login.secret()))) {
      assertThat(device.expect(ServerPacket.CONNACK).code()).isZero();
      assertThat(device.subscribe("batches/#", 1).code()).isEqualTo(1);
      Future<?> receiving =
          threads.submit(() -> {
            while (!received.isComplete()) {
              var _ = device.take();
              received.count();
            }
          });
      while (!sent.isComplete()) {
        sender.sendBatch(Collections.nCopies(20, message("batches")));
        IntStream.range(0, 20).forEach(_ -> sent.count());
      }
      receiving.get();
    }
    assertRate("record batches in", sent, 100);
    assertRate("MQTT subscription out", received, 50);
  }

  @Test
  void eachOfTwoBrokersKeepsTheQuotaAfterAKill() throws Exception {
    List<ProtocolUnderTest> routing =
        List.of(new RemotingProtocol(), new LightProtocol(), new GrpcProtocol());
    try (ServerUnderTest.Mortal cluster = twoBrokers().mortal(routing)) {
      RestClient admin = new RestClient(cluster, RestProtocol.ID, PackagedServer.ADMINISTRATOR);
      await()
          .atMost(DEADLINE)
          .until(() ->
              admin.call("PUT", "/api/v1/quotas/defaults/users", "{\"messagesIn\":10}").status()
                  == 200);
      List<Callable<Boolean>> runs = new ArrayList<>();
      for (ProtocolUnderTest protocol : routing) {
        Login login = new Login(protocol.id(), "secret-of-a-sender");
        String _ =
            admin.post("/api/v1/topics", "{\"name\":\"%s\",\"queues\":1}".formatted(login.user()));
        assertThat(
                admin
                    .call(
                        "PUT",
                        "/api/v1/users/" + login.user(),
                        "{\"secret\":\"%s\",\"type\":\"SUPER\"}".formatted(login.secret()))
                    .status())
            .isBetween(200, 201);
        runs.add(() -> {
          SteadyRate sent = new SteadyRate(60, SECONDS * 20);
          sendUntilComplete(protocol, cluster, login, sent);
          assertRate(protocol.id() + " in, two brokers", sent, 20);
          return true;
        });
      }
      cluster.kill();
      cluster.restart();
      for (String broker : List.of("escrowmq-0", "escrowmq-1")) {
        await()
            .atMost(DEADLINE)
            .until(() ->
                admin
                    .call("GET", "/api/v1/quotas?broker=" + broker, "")
                    .body()
                    .contains("\"messagesIn\":10"));
      }
      runAll(runs);
    }
  }

  private static PackagedServerSource twoBrokers() throws IOException {
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String member = "127.0.0.1:" + free.getLocalPort();
      return new PackagedServerSource(
          "--escrowmq.storage.type=raft",
          "--escrowmq.storage.raft.members=" + member,
          "--escrowmq.storage.raft.address=" + member,
          "--escrowmq.cluster.shards=2");
    }
  }

  @Test
  void aConnectionBeyondTheQuotaIsRefusedUntilAnotherCloses() throws Exception {
    Login login = user("single", "{\"connections\":1}");
    List<ProtocolUnderTest> others =
        List.of(new RemotingProtocol(), new GrpcProtocol(), new HttpProtocol(), new MqttProtocol());
    try (Sender first = new MqttProtocol().sender(server, login)) {
      first.send(message("single"));
      for (ProtocolUnderTest protocol : others) {
        assertThatThrownBy(() -> sendOnce(protocol, login))
            .as(protocol.id())
            .hasStackTraceContaining("quota of 1 connections");
      }
    }
    await()
        .atMost(DEADLINE)
        .until(() ->
            !rest.call("GET", "/api/v1/quotas/usage?search=single", "")
                .body()
                .contains("connections"));
    sendOnce(new RemotingProtocol(), login);
    assertThat(server.messages("single")).isEqualTo(2);
  }

  private void sendOnce(ProtocolUnderTest protocol, Login login) throws Exception {
    try (Sender sender = protocol.sender(server, login)) {
      sender.send(message(login.user()));
    }
  }

  private static void sendUntilComplete(
      ProtocolUnderTest protocol, ServerUnderTest target, Login login, SteadyRate sent)
      throws Exception {
    Callable<Boolean> sending =
        () -> {
          try (Sender sender = protocol.sender(target, login)) {
            while (!sent.isComplete()) {
              sender.send(message(login.user()));
              sent.count();
            }
            return true;
          }
        };
    runAll(Collections.nCopies(SENDERS, sending));
  }

  private static void runAll(List<Callable<Boolean>> tasks) throws Exception {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (Future<Boolean> run : threads.invokeAll(tasks)) {
        assertThat(run.get()).isTrue();
      }
    }
  }

  private static void assertRate(String what, SteadyRate rate, int quota) {
    System.out.printf(
        "%s: %.1f messages per second with a quota of %d%n", what, rate.perSecond(), quota);
    assertThat(rate.perSecond()).as(what).isCloseTo(quota, withinPercentage(5));
  }

  private static PlainMessage message(String topic) {
    return PlainMessage.of(topic, new byte[] {'m'});
  }

  /** Creates a user with a quota, and a topic of the same name. */
  private Login user(String name, String limits) {
    Login login = new Login(name, "secret-of-" + name);
    String _ = rest.post("/api/v1/topics", "{\"name\":\"%s\",\"queues\":2}".formatted(name));
    server.addUser(login, Map.of("Topic:" + name, "All", "Group:*", "All"));
    put("users/" + name, limits);
    return login;
  }

  private void put(String entity, String limits) {
    RestClient.Answer answer = rest.call("PUT", "/api/v1/quotas/" + entity, limits);
    assertThat(answer.status()).as(answer.body()).isEqualTo(200);
  }
}
