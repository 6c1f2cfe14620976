package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import tools.jackson.databind.JsonNode;

/**
 * A receiver with the SQL routines that has confirmed one row, and has yet to show another; see
 * {@code docs/internals/formats/verification.md}.
 */
record StoredVerification(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "verified";
  private static final String GROUP = "routine-receiver";
  private static final String DATABASE = "0123456789abcdef0123456789abcdef";
  private static final String KEY = "verification.key";
  private static final String MARK = "verification.mark";

  @Override
  public String name() {
    return "verification";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    acknowledge("i-aa-01");
    JsonNode check = nextCheck("");
    remembered.setProperty(KEY, check.required("key").asString());
    remembered.setProperty(MARK, check.required("next").asString());
    nextCheck(" %s:%s:0:0".formatted(remembered.getProperty(KEY), remembered.getProperty(MARK)));
    acknowledge("i-aa-02");
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode check = nextCheck("");
    assertThat(check.required("key").asString()).isEqualTo(remembered.getProperty(KEY));
    assertThat(check.required("previous").asString()).isEqualTo(remembered.getProperty(MARK));
    assertThat(check.required("rows")).map(JsonNode::asString).containsExactly("i-aa-02");
  }

  private void acknowledge(String row) throws Exception {
    clients.send(TOPIC, row, row);
    String receipt =
        post("receive", "{\"topic\":\"%s\",\"waitMs\":20000}".formatted(TOPIC))
            .requiredAt("/messages/0/receipt")
            .asString();
    post("ack", "{\"receipts\":[\"%s~%s~%s\"]}".formatted(DATABASE, row, receipt));
  }

  private JsonNode nextCheck(String results) throws Exception {
    return post("verify", "{\"report\":\"%s\"}".formatted(DATABASE + results))
        .requiredAt("/checks/0");
  }

  private JsonNode post(String route, String json) throws Exception {
    return clients.postToHttpPort("/api/v1/groups/" + GROUP + "/" + route, json);
  }
}
