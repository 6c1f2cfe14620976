package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;

/** A message that an operator's reset has skipped. */
record StoredOffsetHistory(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "skipped-by-reset";

  @Override
  public String name() {
    return "offset-history";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    clients.send(TOPIC, "skipped", "skipped");
    clients.ask(
        "POST",
        "/api/v1/groups/skipping/offset-resets?create=true",
        "{\"topic\":\"" + TOPIC + "\",\"to\":\"LATEST\",\"expected\":100,\"reason\":\"ticket 7\"}");
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertThat(clients.get("/api/v1/messages/" + TOPIC + "/0/0/life").toString())
        .contains("\"state\":\"SKIPPED\"", "ticket 7");
  }
}
