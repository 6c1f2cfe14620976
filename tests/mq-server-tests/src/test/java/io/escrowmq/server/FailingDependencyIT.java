package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listener;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import java.net.ConnectException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A listener's rate and pause with a real server, and what operators see of them. */
final class FailingDependencyIT {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @TempDir private static Path directory;
  private static RunningServer server;
  private static EscrowClient first;
  private static EscrowClient second;

  @BeforeAll
  static void start() {
    server = RunningServer.start(directory);
    first = EscrowClient.at(server.nameServer()).start();
    second = EscrowClient.at(server.nameServer()).start();
  }

  @AfterAll
  static void stop() {
    first.close();
    second.close();
    server.close();
  }

  private static Listening listening(String name, boolean byQueue) {
    Listening listening = Listening.to(name, name);
    return byQueue ? listening.byQueue() : listening;
  }

  private static void send(String topic, int count, int keys) {
    IntStream.range(0, count)
        .forEach(i -> first.send(Outgoing.to(topic, "" + i).orderedBy("order-" + i % keys)));
  }

  private static String mq(String command) {
    return CliRun.of((command + " --data=" + directory).split(" ", -1)).out();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOutageUsesNoAttemptKeepsTheOrderAndIsShown(boolean byQueue) throws Exception {
    String name = "charge-" + byQueue;
    send(name, 30, 10);
    AtomicBoolean down = new AtomicBoolean(true);
    Queue<Received> charged = new ConcurrentLinkedQueue<>();
    Listening listening = listening(name, byQueue).attempts(1).pauseOn(ConnectException.class);
    try (Subscription subscription =
        first.listen(
            listening,
            order -> {
              if (down.get()) {
                throw new IllegalStateException(new ConnectException("no provider"));
              }
              charged.add(order);
            })) {
      await().atMost(TIMEOUT).until(() -> server.json("/api/v1/groups").toString().contains(name));
      JsonNode group =
          await()
              .atMost(TIMEOUT)
              .until(() -> server.json("/api/v1/groups/" + name), it -> it.has("outage"));
      assertThat(group.path("cause").asString()).isEqualTo("DEPENDENCY_DOWN");
      String reason = "java.net.ConnectException: no provider";
      assertThat(subscription.pauseReason().orElseThrow()).endsWith(reason);
      assertThat(mq("group show " + name)).contains("waiting for a dependency since 20", reason);
      assertThat(server.get("/actuator/prometheus").body())
          .contains("escrowmq_consumer_dependency_down_ms{consumer_group=\"" + name + "\"}");
      down.set(false);
      await().atMost(TIMEOUT).until(() -> charged.size() == 30);
      assertThat(subscription.pauseReason()).isEmpty();
      await().atMost(TIMEOUT).until(() -> !server.json("/api/v1/groups/" + name).has("outage"));
    }
    assertThat(charged).allMatch(it -> it.attempt() == 1);
    List<Integer> numbers = charged.stream().map(it -> Integer.parseInt(it.text())).toList();
    IntStream.range(0, 10)
        .forEach(key -> assertThat(numbers.stream().filter(it -> it % 10 == key)).isSorted());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBadMessageWithManySuccessorsStopsNoOtherKey(boolean byQueue) {
    String name = "bad-" + byQueue;
    send(name, 40, 1);
    Queue<String> done = new ConcurrentLinkedQueue<>();
    Listening listening = listening(name, byQueue).concurrency(1).pauseOn(ConnectException.class);
    try (Subscription subscription =
        first.listen(
            listening,
            order -> {
              if (order.text().equals("0")) {
                throw new ConnectException("only this order");
              }
              done.add(order.text());
            })) {
      await().atMost(TIMEOUT).until(() -> subscription.pauseReason().isPresent());
      first.send(Outgoing.to(name, "other").orderedBy("other"));
      await().atMost(TIMEOUT).until(() -> done.contains("other"));
    }
    assertThat(done).containsExactly("other");
  }

  @Test
  void twoInstancesShareTheLowerOfTheirRateAndTheGroups() {
    send("paced", 21, 21);
    mq("group create paced --max-rate 20");
    assertThat(mq("group show paced")).contains("consume.max.tps=20");
    Queue<Received> done = new ConcurrentLinkedQueue<>();
    Listener<Received> listener = done::add;
    Listening listening = listening("paced", false).rate(10, Duration.ofSeconds(1));
    long startNanos = System.nanoTime();
    try (Subscription _ = first.listen(listening, listener);
        Subscription _ = second.listen(listening, listener)) {
      await().atMost(TIMEOUT).until(() -> done.size() == 21);
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThan(Duration.ofSeconds(2));
    }
    mq("group update paced --max-rate 0");
    assertThat(mq("group show paced")).doesNotContain("consume.max.tps");
  }
}
