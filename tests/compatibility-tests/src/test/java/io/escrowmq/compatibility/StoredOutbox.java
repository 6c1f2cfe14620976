package io.escrowmq.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteWriter;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import tools.jackson.databind.JsonNode;

/** The position and the report of an outbox relay; see {@code docs/internals/formats/outbox.md}. */
record StoredOutbox(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "relayed";
  private static final int CLAIM = 30_040;
  private static final int APPEND = 30_041;
  private static final int REPORT = 30_042;

  @Override
  public String name() {
    return "outbox";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    String sequence = clients.call(CLAIM, lease(7, Map.of())).getExtFields().get("sequence");
    assertThat(append(7, sequence, "row-1")).isEqualTo("STORED");
    // A later source with the same description would remove the topics from this report.
    clients.call(
        REPORT,
        lease(
            7,
            Map.of(
                "description",
                "ledger",
                "waitingRows",
                "3",
                "oldestAgeMs",
                "40",
                "rejectedRows",
                "2")),
        new ByteWriter().int16(0).toArray());
    remembered.setProperty("outbox.sequence", sequence);
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode report = clients.get("/api/v1/outboxes").at("/outboxes/0");
    assertThat(List.of("source", "holder", "waitingRows", "rejectedRows"))
        .map(field -> report.path(field).asString())
        .containsExactly("ledger", "relay-7", "3", "2");
    assertThat(clients.call(CLAIM, lease(6, Map.of())).getExtFields())
        .as("an earlier lease stays fenced")
        .containsEntry("holder", "relay-7");
    assertThat(append(7, remembered.getProperty("outbox.sequence"), "row-1"))
        .as("a repetition of the last batch")
        .isEqualTo("STORED");

    RemotingCommand position = clients.call(CLAIM, lease(8, Map.of()));
    assertThat(position.getBody()).asString(UTF_8).isEqualTo("row-1");
    assertThat(append(8, position.getExtFields().get("sequence"), "row-2")).isEqualTo("STORED");
    assertThat(clients.bodies(TOPIC)).containsExactly("row-1", "row-2");
  }

  /** Appends one message, whose body is also the identity of its batch. */
  private String append(int epoch, String sequence, String row) throws Exception {
    byte[] batch =
        new ByteWriter()
            .bytes32(row.getBytes(UTF_8))
            .int32(1)
            .bytes32(TOPIC.getBytes(UTF_8))
            .int32(0)
            .int64(1)
            .bytes32(("UNIQ_KEY\u0001" + row + "\u0002").getBytes(UTF_8))
            .bytes32(row.getBytes(UTF_8))
            .toArray();
    return clients
        .call(APPEND, lease(epoch, Map.of("sequence", sequence)), batch)
        .getExtFields()
        .get("result");
  }

  private static Map<String, String> lease(int epoch, Map<String, String> more) {
    Map<String, String> fields = new HashMap<>(more);
    fields.putAll(
        Map.of("source", "ledger", "epoch", Integer.toString(epoch), "holder", "relay-" + epoch));
    return fields;
  }
}
