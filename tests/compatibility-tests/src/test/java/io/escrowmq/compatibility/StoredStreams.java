package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/** The state and positions of a stream application, and one event that it has not read. */
record StoredStreams(ServerProcess server, ServerClients clients) implements StoredFeature {
  private static final String INPUT = "clicks";

  @Override
  public String name() {
    return "streams";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(INPUT);
    for (String page : List.of("/home", "/cart", "/home")) {
      clients.producer().send(StoreContent.message(INPUT, page));
    }
    countUntil(Map.of("/home", 2L, "/cart", 1L));
    clients.producer().send(StoreContent.message(INPUT, "/home"));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    // Checked first: an application without its state and positions would count all events again.
    JsonNode stored = clients.get("/api/v1/streams/page-counts").path("application");
    assertThat(stored.path("stateRows").asInt()).as("rows of state in %s", stored).isEqualTo(2);
    assertThat(stored.path("lag").asInt()).as("unread events in %s", stored).isOne();
    countUntil(Map.of("/home", 3L, "/cart", 1L));
  }

  private void countUntil(Map<String, Long> expected) {
    Topology topology = Topology.of("page-counts");
    Table<String, Long> counts =
        topology.stream(INPUT, Format.text())
            .keyBy("by-page", page -> page, Format.text())
            .count("per-page");
    try (EscrowClient client =
            EscrowClient.at(server.nameServer()).user(Engine.USER, Engine.SECRET).start();
        Streams streams = Streams.over(client).start(topology)) {
      await("the counts").atMost(TIMEOUT).until(() -> streams.scan(counts, 10), expected::equals);
    }
  }
}
