package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Properties;

/** A topic whose size limit has deleted unread messages. */
record StoredSizeLimit(ServerClients clients) implements StoredFeature {

  static final String TOPIC = "capped";
  private static final int MESSAGES = 12;
  private static final int BODY_BYTES = 100_000;

  @Override
  public String name() {
    return "size-limit";
  }

  @Override
  public void prepare() throws Exception {
    clients.ask(
        "PUT", "/api/v1/topics/" + TOPIC, "{\"queues\":1,\"retention\":{\"maxSize\":\"1MB\"}}");
    int threshold = clients.producer().getCompressMsgBodyOverHowmuch();
    clients.producer().setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
    for (int i = 0; i < MESSAGES; i++) {
      clients.send(TOPIC, "filler", "x".repeat(BODY_BYTES));
    }
    clients.producer().setCompressMsgBodyOverHowmuch(threshold);
  }

  @Override
  public void write(Properties remembered) throws Exception {
    long deleted =
        await("the size limit")
            .atMost(RETENTION_PASS_TIMEOUT)
            .pollInterval(SLOW_POLL)
            .until(this::minOffset, offset -> offset > 0);
    remembered.setProperty("size-limit.deleted", Long.toString(deleted));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    long deleted = Long.parseLong(remembered.getProperty("size-limit.deleted"));
    assertThat(minOffset()).isEqualTo(deleted);
    assertThat(clients.get("/api/v1/overview").path("findings"))
        .filteredOn(it -> it.path("code").asString().equals("MESSAGES_LOST"))
        .map(it -> it.path("count").asLong())
        .containsExactly(deleted);
  }

  private long minOffset() throws Exception {
    return clients.consumer().minOffset(clients.queue(TOPIC, 0));
  }
}
