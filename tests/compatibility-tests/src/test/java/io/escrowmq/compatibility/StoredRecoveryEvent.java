package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/** A relay's report of a rewind, whose unrepaired period keeps the event from expiring. */
record StoredRecoveryEvent(ServerClients clients) implements StoredFeature {

  private static final int CLAIM = 30_040;
  private static final int RECONCILE = 30_120;
  private static final int SENT_AGAIN = 0;
  private static final int NOT_KEPT = 1;
  private static final String SOURCE = "wages";
  private static final String EVENTS = "/api/v1/recovery-events";

  @Override
  public String name() {
    return "recovery-event";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    Map<String, String> lease = Map.of("source", SOURCE, "epoch", "1", "holder", "relay");
    long sequence = Long.parseLong(clients.call(CLAIM, lease).getExtFields().get("sequence"));
    ByteWriter body = new ByteWriter().int64(sequence).text16(SOURCE).int64(0).int16(0).int8(2);
    for (int kind : List.of(SENT_AGAIN, NOT_KEPT)) {
      body.int8(kind).text16(SOURCE).int64(0).int64(1_000).int64(2_000).int64(7);
    }
    clients.call(RECONCILE, lease, body.toArray());
    remembered.setProperty(
        "recovery.event", clients.get(EVENTS).requiredAt("/items/0/id").asString());
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode event = clients.get(EVENTS + "/" + remembered.getProperty("recovery.event"));
    assertThat(List.of("/kind", "/state", "/unrepaired/0/subject", "/unrepaired/0/to"))
        .map(it -> event.at(it).asString())
        .containsExactly("BROKER_REWOUND", "NEEDS_ATTENTION", SOURCE, "1970-01-01T00:00:02Z");
    assertThat(event.at("/repaired/MESSAGES_RESENT").asLong())
        .as("each shard has reported one period and one repair")
        .isEqualTo(7L * event.path("unrepaired").size());
  }
}
