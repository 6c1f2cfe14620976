package io.escrowmq.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.codec.ByteWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;

/**
 * A discarded and a held message of a restored sender; see {@code
 * docs/internals/formats/held-messages.md}.
 */
record StoredHeldMessages(ServerClients clients) implements StoredFeature {

  private static final int CLAIM = 30_040;
  private static final int APPEND = 30_041;
  private static final int RECONCILE = 30_120;
  private static final int EXCHANGE_CHECKPOINT = 30_130;
  private static final int SENDER_LOSS = 2;
  private static final String NAME = "without-debit";
  private static final String EVENTS = "/api/v1/recovery-events";
  private static final String DISCARDED = "D".repeat(32);
  private static final String HELD = "E".repeat(32);

  @Override
  public String name() {
    return "held-messages";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(NAME);
    clients.call(
        EXCHANGE_CHECKPOINT,
        Map.of("consumerGroup", NAME, "topic", NAME, "action", "POLL", "member", "listener-1"));
    sendAndRestore();
    PopClient consumer = new PopClient(clients, NAME, NAME);
    String event =
        await()
            .atMost(TIMEOUT)
            .until(
                () -> {
                  assertThat(consumer.pop(2)).isEmpty();
                  return clients
                      .get(EVENTS)
                      .path("items")
                      .valueStream()
                      .filter(it -> it.path("heldMessages").asLong() == 2)
                      .map(it -> it.path("id").asString())
                      .findFirst();
                },
                Optional::isPresent)
            .orElseThrow();
    decide(event, "discard", DISCARDED);
    remembered.setProperty("held.event", event);
  }

  private void sendAndRestore() throws Exception {
    long sequence = reconcile(NAME, new ByteWriter().int8(0));
    ByteWriter batch = new ByteWriter().bytes32(new byte[] {1}).int32(2);
    for (String id : List.of(DISCARDED, HELD)) {
      batch
          .bytes32(NAME.getBytes(UTF_8))
          .int32(0)
          .int64(1)
          .bytes32(("UNIQ_KEY\u0001" + id + "\u0002").getBytes(UTF_8))
          .bytes32(id.getBytes(UTF_8));
    }
    assertThat(clients.call(APPEND, fields(NAME, sequence), batch.toArray()).getExtFields())
        .containsEntry("result", "STORED");
    long _ =
        reconcile(
            NAME + "-restored",
            new ByteWriter()
                .int8(1)
                .int8(SENDER_LOSS)
                .text16(NAME)
                .int64(0)
                .int64(0)
                .int64(0)
                .int64(0));
  }

  /** Claims a source, reports its losses, and returns its next sequence. */
  private long reconcile(String source, ByteWriter losses) throws Exception {
    long sequence =
        Long.parseLong(clients.call(CLAIM, fields(source, 0)).getExtFields().get("sequence"));
    ByteWriter body =
        new ByteWriter()
            .int64(sequence)
            .text16(NAME)
            .int64(Duration.ofDays(30).toMillis())
            .int16(0)
            .raw(losses.toArray());
    clients.call(RECONCILE, fields(source, 0), body.toArray());
    return sequence;
  }

  private static Map<String, String> fields(String source, long sequence) {
    return Map.of(
        "source", source, "epoch", "1", "holder", "relay", "sequence", Long.toString(sequence));
  }

  private void decide(String event, String action, String messageId) throws Exception {
    clients.ask(
        "POST",
        EVENTS + "/" + event + "/" + action,
        "{\"reason\":\"checked\",\"expected\":1,\"messageIds\":[\"" + messageId + "\"]}");
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    String event = remembered.getProperty("held.event");
    assertThat(clients.get(EVENTS + "/" + event + "/held").findValuesAsString("messageId"))
        .containsExactly(HELD);
    PopClient consumer = new PopClient(clients, NAME, NAME);
    assertThat(consumer.pop(2)).isEmpty();

    decide(event, "release", HELD);

    assertThat(await().atMost(TIMEOUT).until(() -> consumer.pop(2), it -> !it.isEmpty()))
        .map(it -> new String(it.getBody(), UTF_8))
        .containsExactly(HELD);
  }
}
