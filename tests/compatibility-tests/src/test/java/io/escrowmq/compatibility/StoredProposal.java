package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/** An operator's decision that waits for a second operator. */
record StoredProposal(ServerClients clients) implements StoredFeature {

  static final List<String> SETTINGS =
      List.of(
          "--escrowmq.transactions.four-eyes=true",
          "--escrowmq.transactions.four-eyes-window=36500d");
  private static final String TRANSACTIONS = "/api/v1/transactions";
  private static final String DECISION = "{\"decision\":\"rollback\",\"reason\":\"not booked\"}";

  @Override
  public String name() {
    return "proposal";
  }

  @Override
  public void prepare() throws Exception {
    clients.ask("POST", TRANSACTIONS, "{\"group\":\"disputes\",\"key\":\"disputed\"}");
  }

  /**
   * Needs a run of the server with {@link #SETTINGS}, under which an administrator cannot produce.
   */
  void propose() throws Exception {
    String id =
        clients.get(TRANSACTIONS + "?key=disputed").requiredAt("/transactions/0/handle").asString();
    clients.ask("POST", TRANSACTIONS + "/" + id + "/decision", DECISION);
  }

  @Override
  public void write(Properties remembered) throws Exception {
    remembered.setProperty("proposal", proposals().required(0).toString());
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode written = ServerClients.parse(remembered.getProperty("proposal"));
    assertThat(JsonFacts.of("", proposals().path(0))).containsAll(JsonFacts.of("", written));

    clients.ask(
        "POST", TRANSACTIONS + "/" + written.path("handle").asString() + "/decision", DECISION);
    assertThat(proposals()).isEmpty();
  }

  private JsonNode proposals() throws Exception {
    return clients.get(TRANSACTIONS + "/proposals").required("proposals");
  }
}
