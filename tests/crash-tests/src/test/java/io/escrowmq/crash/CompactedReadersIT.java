package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.GrpcWarmUp;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;
import org.apache.rocketmq.client.apis.message.MessageView;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new stream table, the light client and the official gRPC client read a compacted topic. */
@Tag("campaign")
final class CompactedReadersIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String TOPIC = "rates";
  private static final List<String> REMAINING = List.of("tea 2", "milk 2999", "deleted", "salt 1");

  @Test
  void eachReaderGetsTheNewestValues() throws Exception {
    try (ServerProcess server =
            ServerProcess.startControlled(
                ServerProcess.jar(), ServerProcess.newFolder("compacted"), List.of());
        EscrowClient client = EscrowClient.at(server.nameServer()).timeout(TIMEOUT).start()) {
      fillAndCompact(server, client);
      client.send(Outgoing.to(TOPIC, "salt 1").orderedBy("salt"));

      for (Listening listening :
          List.of(
              Listening.to(TOPIC, "pop"),
              Listening.to(TOPIC, "pull").byQueue(),
              Listening.to(TOPIC, "ordered").ordered())) {
        List<String> received = new CopyOnWriteArrayList<>();
        client.listen(listening, it -> received.add(it.text()));
        await()
            .atMost(TIMEOUT)
            .untilAsserted(
                () -> assertThat(received).containsExactlyInAnyOrderElementsOf(REMAINING));
      }
      assertThat(receiveByGrpc(server)).isEqualTo(REMAINING);

      Topology topology = Topology.of("prices");
      Table<String, String> table = topology.table(TOPIC, Format.text(), Format.text());
      try (Streams streams = Streams.connect(server.nameServer()).start(topology)) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(() ->
                assertThat(streams.scan(table, 10))
                    .isEqualTo(Map.of("tea", "tea 2", "milk", "milk 2999", "salt", "salt 1")));
      }
    }
  }

  private static void fillAndCompact(ServerProcess server, EscrowClient client) {
    assertThat(
            server.request(
                "POST",
                "/api/v1/topics",
                "{\"name\":\"%s\",\"queues\":1,\"retention\":{\"compact\":true,\"compactionLag\":\"1s\"}}"
                    .formatted(TOPIC)))
        .contains("COMPACTION");
    client.send(Outgoing.to(TOPIC, "tea 1").key("tea"));
    client.send(Outgoing.to(TOPIC, "rum 1").key("rum"));
    client.send(Outgoing.to(TOPIC, "tea 2").key("tea"));
    IntStream.range(0, 3_000)
        .mapToObj(it -> client.sendAsync(Outgoing.to(TOPIC, "milk " + it).orderedBy("milk")))
        .toList()
        .forEach(it -> it.toCompletableFuture().join());
    client.send(Outgoing.to(TOPIC, "deleted").key("rum").property("TOMBSTONE", "true"));
    server.sendCommand("advance", "65000");
    await().atMost(TIMEOUT).until(() -> server.sendCommand("messages", TOPIC).size() == 3);
  }

  private static List<String> receiveByGrpc(ServerProcess server) throws Exception {
    GrpcWarmUp.run(server);
    // A gRPC client cannot ask for the first offset.
    server.request("POST", "/api/v1/groups", "{\"name\":\"grpc\"}");
    assertThat(
            server.request(
                "POST",
                "/api/v1/groups/grpc/offset-resets",
                "{\"topic\":\"rates\",\"to\":\"EARLIEST\"}"))
        .contains("\"skipped\"");
    List<String> received = new ArrayList<>();
    try (SimpleConsumer consumer =
        ClientServiceProvider.loadService()
            .newSimpleConsumerBuilder()
            .setClientConfiguration(
                ClientConfiguration.newBuilder()
                    .setEndpoints(server.grpc())
                    .enableSsl(false)
                    .setRequestTimeout(TIMEOUT)
                    .build())
            .setConsumerGroup("grpc")
            .setAwaitDuration(Duration.ofSeconds(5))
            .setSubscriptionExpressions(Map.of(TOPIC, FilterExpression.SUB_ALL))
            .build()) {
      await()
          .atMost(TIMEOUT)
          .until(() -> {
            for (MessageView message : consumer.receive(2, TIMEOUT)) {
              received.add(UTF_8.decode(message.getBody()).toString());
              consumer.ack(message);
            }
            return received.size() >= REMAINING.size();
          });
    }
    return received;
  }
}
