package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Two servers on one database, without faults. Clients see two brokers, and operators see one
 * cluster.
 */
@Tag("campaign")
final class SharedDatabaseIT {

  @TempDir static Path directory;

  private static DevPostgres database;
  private static ServerProcess one;
  private static ServerProcess two;

  @BeforeAll
  static void start() {
    database = DevPostgres.start();
    // With a shorter lease, a server that stalls on a busy machine loses its shard.
    String lease = "--escrowmq.cluster.lease=30s";
    one = ClusterServers.start(directory.resolve("one"), database, 2, lease);
    two = ClusterServers.start(directory.resolve("two"), database, 2, lease);
    ClusterServers.awaitShared(one, two);
  }

  @AfterAll
  static void stop() {
    one.close();
    two.close();
    database.close();
  }

  @Test
  void eitherServerAnswersForBothBrokers() {
    assertThat(one.request("POST", "/api/v1/topics", "{\"name\":\"rest\",\"queues\":3}"))
        .contains("\"name\":\"rest\"");

    for (ServerProcess server : new ServerProcess[] {one, two}) {
      assertThat(server.get("/api/v1/topics")).contains("\"name\":\"rest\"");
      for (String broker : new String[] {"escrowmq-0", "escrowmq-1"}) {
        assertThat(server.get("/api/v1/topics/rest?broker=" + broker))
            .contains("\"name\":\"rest\"", "\"queue\":2");
      }
      assertThat(server.get("/api/v1/topics/rest"))
          .contains("BROKER_NEEDED", "escrowmq-0, escrowmq-1");
      assertThat(server.get("/api/v1/topics/rest?broker=other")).contains("BROKER_NOT_FOUND");
      assertThat(server.get("/api/v1/cluster"))
          .contains("\"name\":\"escrowmq-0\"", "\"name\":\"escrowmq-1\"", one.nameServer());
      assertThat(server.health()).contains("\"status\":\"UP\"");
    }
  }

  @Test
  void eitherServerSaysWhatBothBrokersWouldLose() throws Exception {
    assertThat(one.request("POST", "/api/v1/topics", "{\"name\":\"doomed\",\"queues\":1}"))
        .contains("\"name\":\"doomed\"");
    for (String broker : new String[] {"escrowmq-0", "escrowmq-1"}) {
      assertThat(
              two.request(
                  "POST",
                  "/api/v1/messages?broker=" + broker,
                  "{\"topic\":\"doomed\",\"body\":\"b\"}"))
          .contains("\"offset\":0");
      for (ServerProcess server : new ServerProcess[] {one, two}) {
        assertThat(server.get("/api/v1/overview?broker=" + broker)).startsWith("{\"well\":");
        assertThat(firstLine(server, "/api/v1/live?broker=" + broker)).isEqualTo("event: history");
      }
    }
    String topic = "/api/v1/topics/doomed";
    assertThat(one.request("DELETE", topic + "?preview=true", ""))
        .isEqualTo(
            "{\"messages\":2,\"unread\":2,\"delayed\":0,\"inTransactions\":0,\"groups\":[]}");
    assertThat(two.request("DELETE", topic + "?expected=1", "")).contains("MORE_THAN_EXPECTED");
    assertThat(one.get(topic + "?broker=escrowmq-0")).contains("\"messages\":1");
    assertThat(two.request("DELETE", topic + "?expected=2", "")).isEmpty();
    assertThat(one.get(topic + "?broker=escrowmq-1")).contains("TOPIC_NOT_FOUND");
  }

  /** Returns the first line of a streaming response. */
  private static String firstLine(ServerProcess server, String path) throws Exception {
    HttpRequest request = HttpRequest.newBuilder(URI.create(server.http() + path)).build();
    try (HttpClient client = HttpClient.newHttpClient();
        Stream<String> lines = client.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      return lines.findFirst().orElse("");
    }
  }

  @Test
  void eitherServerDecidesAndExportsForBothBrokers() {
    String api = "/api/v1/transactions";
    assertThat(one.request("POST", "/api/v1/topics", "{\"name\":\"exported\",\"queues\":1}"))
        .contains("\"name\":\"exported\"");
    for (String broker : new String[] {"escrowmq-0", "escrowmq-1"}) {
      String named = "?broker=" + broker;
      String opened =
          two.request("POST", api + named, "{\"group\":\"g\",\"key\":\"on-" + broker + "\"}");
      String id = opened.replaceFirst(".*\"id\":\"(\\w+)\".*", "$1");
      assertThat(id).as(opened).hasSize(32);
      assertThat(
              one.request(
                  "POST",
                  api + "/" + id + "/messages" + named,
                  "{\"group\":\"g\",\"sequence\":0,\"topic\":\"exported\",\"body\":\"b\"}"))
          .contains("\"repeated\":false");
      assertThat(
              two.request(
                  "POST", api + "/" + id + "/commit" + named, "{\"group\":\"g\",\"messages\":[0]}"))
          .contains("\"decision\":\"COMMIT\"");
    }

    String export = api + "/export?from=1970-01-01T00:00:00Z";
    for (String broker : new String[] {"escrowmq-0", "escrowmq-1"}) {
      String csv = one.get(export + "&broker=" + broker);
      assertThat(csv.lines()).as("names and one decision").hasSize(2);
      assertThat(csv).contains("on-" + broker);
      assertThat(two.get(export + "&broker=" + broker)).isEqualTo(csv);
      for (ServerProcess server : new ServerProcess[] {one, two}) {
        assertThat(server.get(export + "&format=json&broker=" + broker))
            .contains("\"trailComplete\":true", "\"count\":1", "on-" + broker);
      }
    }
    assertThat(one.get(export)).contains("BROKER_NEEDED");
    assertThat(one.get(export + "&broker=other")).contains("BROKER_NOT_FOUND");
    assertThat(two.get(export + "&broker=escrowmq-0&format=pdf")).contains("INVALID_PARAMETER");
    assertThat(one.get(export + "&broker=escrowmq-0&format=pdf")).contains("INVALID_PARAMETER");
  }

  @Test
  void anOrderedGroupOfTwoClientsHasTheQueuesOfBothBrokers() throws Exception {
    assertThat(two.request("POST", "/api/v1/topics", "{\"name\":\"ordered\",\"queues\":4}"))
        .contains("\"name\":\"ordered\"");
    Set<String> seen = ConcurrentHashMap.newKeySet();
    Set<MessageQueue> first = ConcurrentHashMap.newKeySet();
    Set<MessageQueue> second = ConcurrentHashMap.newKeySet();
    DefaultMQProducer producer = new DefaultMQProducer("shared-producers");
    producer.setNamesrvAddr(two.nameServer());
    CallTimeouts.lengthen(producer);
    producer.start();
    // Each client uses the name server of a different server.
    DefaultMQPushConsumer a = consumer(one.nameServer(), "a", seen, first);
    DefaultMQPushConsumer b = consumer(two.nameServer(), "b", seen, second);
    try {
      Awaitility.await("both clients to hold queues, and all eight together")
          .atMost(Duration.ofMinutes(3))
          // During a rebalance, a round's messages may not all arrive in time; try another round.
          .ignoreException(ConditionTimeoutException.class)
          .untilAsserted(() -> {
            // Clear before sending, because consumers may receive the first message before the last
            // one is sent.
            first.clear();
            second.clear();
            String round = Long.toString(System.nanoTime());
            for (MessageQueue queue : producer.fetchPublishMessageQueues("ordered")) {
              String text = queue.getBrokerName() + "/" + queue.getQueueId() + "/" + round;
              producer.send(new Message("ordered", text.getBytes(UTF_8)), queue);
            }
            Awaitility.await()
                .atMost(Duration.ofSeconds(20))
                .until(() -> seen.stream().filter(text -> text.endsWith("/" + round)).count() == 8);
            assertThat(first).hasSize(4).doesNotContainAnyElementsOf(second);
            assertThat(second).hasSize(4);
          });
      assertThat(first.stream().map(MessageQueue::getBrokerName).collect(Collectors.toSet()))
          .isNotEmpty();
    } finally {
      Shutdown.start(a::shutdown);
      Shutdown.start(b::shutdown);
      Shutdown.start(producer::shutdown);
    }
  }

  private static DefaultMQPushConsumer consumer(
      String nameServer, String name, Set<String> seen, Set<MessageQueue> queues) throws Exception {
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("shared-consumers");
    consumer.setNamesrvAddr(nameServer);
    consumer.setInstanceName(name);
    consumer.setHeartbeatBrokerInterval(1000);
    CallTimeouts.lengthen(consumer);
    consumer.subscribe("ordered", "*");
    consumer.setMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              queues.add(context.getMessageQueue());
              messages.forEach(message -> seen.add(new String(message.getBody(), UTF_8)));
              return ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.start();
    return consumer;
  }
}
