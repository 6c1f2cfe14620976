package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.codec.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/** A relay's report of a rewind, whose unrepaired period keeps the event from expiring. */
record StoredRecoveryEvent(ServerClients clients) implements StoredFeature {

  static final String ID = "recovery.event";

  private static final int CLAIM = 30_040;
  private static final int RECONCILE = 30_120;
  private static final int SENT_AGAIN = 0;
  private static final int NOT_KEPT = 1;
  private static final String SOURCE = "wages";
  private static final String EVENTS = "/api/v1/recovery-events";

  @Override
  public String name() {
    return ID;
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
    remembered.setProperty(ID, clients.get(EVENTS).requiredAt("/items/0/id").asString());
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode event = clients.get(EVENTS + "/" + remembered.getProperty(ID));
    assertThat(List.of("kind", "state"))
        .map(it -> event.path(it).asString())
        .containsExactly("BROKER_REWOUND", "NEEDS_ATTENTION");
    // The event also lists the transactions that the rewind parks.
    List<JsonNode> periods =
        event
            .path("unrepaired")
            .valueStream()
            .filter(it -> !it.path("subject").asString().startsWith("transaction "))
            .toList();
    assertThat(periods)
        .extracting(it -> it.path("subject").asString() + " " + it.path("to").asString())
        .containsOnly(SOURCE + " 1970-01-01T00:00:02Z");
    assertThat(event.at("/repaired/MESSAGES_RESENT").asLong())
        .as("each shard has reported one period and one repair")
        .isEqualTo(7L * periods.size());
  }
}
