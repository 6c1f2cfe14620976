package io.escrowmq.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.rocketmq.common.message.Message;

/**
 * Commits whose messages are invisible: one waits for an earlier transaction with its ordering key,
 * and one for its delivery time.
 */
record StoredWaitingCommits(ServerClients clients) implements StoredFeature {

  private static final String ORDERED = "account-events";
  private static final String DELAYED = "standing-orders";
  private static final String GROUP = "accounts";
  private static final int ADD = 30_002;
  private static final int DECIDE = 30_003;

  @Override
  public String name() {
    return "waiting-commits";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(ORDERED);
    remembered.setProperty("ordered.first", add("first"));
    commit(add("second"));

    clients.createTopic(DELAYED);
    Message delayed = StoreContent.message(DELAYED, "rent");
    delayed.setDelayTimeMs(Duration.ofHours(1).toMillis());
    StoreContent.end(
        clients, StoreContent.half(clients, remembered, "rent", delayed), StoreContent.COMMIT);
    assertThat(clients.bodies(DELAYED)).isEmpty();
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertThat(clients.get("/api/v1/transactions/blockers").path("blockers"))
        .map(it -> it.path("key").asString() + " " + it.path("waiting"))
        .containsExactly("first 1");
    commit(add("third"));
    assertThat(clients.bodies(ORDERED)).isEmpty();
    commit(remembered.getProperty("ordered.first"));
    await(ORDERED)
        .atMost(TIMEOUT)
        .until(() -> clients.bodies(ORDERED), List.of("first", "second", "third")::equals);

    StoreContent.end(clients, StoreContent.rememberedHalf(remembered, "rent"), StoreContent.COMMIT);
    await(DELAYED).atMost(TIMEOUT).until(() -> clients.bodies(DELAYED), List.of("rent")::equals);
  }

  /** Opens an ordered transaction with one message, and returns the transaction's id. */
  private String add(String key) throws Exception {
    Map<String, String> fields =
        Map.of(
            "producerGroup",
            GROUP,
            "transactionKey",
            key,
            "sequence",
            "0",
            "ordered",
            "true",
            "topic",
            ORDERED,
            "queueId",
            "0",
            "sysFlag",
            "0",
            "bornTimestamp",
            "1",
            "flag",
            "0",
            "properties",
            "__SHARDINGKEY\u0001account-1\u0002");
    return clients.call(ADD, fields, key.getBytes(UTF_8)).getExtFields().get("transactionId");
  }

  private void commit(String id) throws Exception {
    clients.call(
        DECIDE,
        Map.of(
            "producerGroup", GROUP, "transactionId", id, "decision", "COMMIT", "messages", "all"));
  }
}
