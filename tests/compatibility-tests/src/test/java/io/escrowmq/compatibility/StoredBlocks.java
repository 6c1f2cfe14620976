package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Properties;
import org.apache.rocketmq.common.message.MessageExt;
import tools.jackson.databind.JsonNode;

/** A compacted topic with a size limit, whose messages are only in blocks with offset gaps. */
record StoredBlocks(ServerClients clients) implements StoredFeature {
  static final List<String> SURVIVORS = List.of("GBP 2", "USD 3", "JPY 5");

  static final String TOPIC = "compacted";

  @Override
  public String name() {
    return "blocks";
  }

  @Override
  public void prepare() throws Exception {
    clients.ask(
        "PUT",
        "/api/v1/topics/" + TOPIC,
        "{\"queues\":1,\"retention\":{\"compact\":true,\"compactionLag\":\"1s\",\"maxSize\":\"1GB\"}}");
    for (String rate : List.of("USD 1", "GBP 2", "USD 3", "JPY 4", "JPY 5")) {
      clients.send(TOPIC, rate.substring(0, 3), rate);
    }
  }

  @Override
  public void write(Properties remembered) {
    await("the compaction")
        .atMost(RETENTION_PASS_TIMEOUT)
        .pollInterval(SLOW_POLL)
        .until(() -> clients.bodies(TOPIC), SURVIVORS::equals);
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode retention = clients.get("/api/v1/topics/" + TOPIC).findPath("retention");
    assertThat(retention.path("compact").asBoolean()).as("%s", retention).isTrue();
    assertThat(retention.path("maxSize").asString()).isEqualTo("1GB");
    assertThat(clients.bodies(TOPIC)).isEqualTo(SURVIVORS);
    assertThat(clients.get("/api/v1/messages?key=GBP&topic=" + TOPIC).findValuesAsString("body"))
        .containsExactly("GBP 2");

    clients.send(TOPIC, "CHF", "CHF 6");
    assertThat(clients.messages(clients.queue(TOPIC, 0)))
        .map(MessageExt::getQueueOffset)
        .containsExactly(1L, 2L, 4L, 5L);
  }
}
