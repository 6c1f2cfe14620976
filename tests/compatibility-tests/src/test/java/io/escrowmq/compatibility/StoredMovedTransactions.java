package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Properties;

/**
 * Open transactions whose topic is on one broker. Of several shards, each opens one of them, so all
 * but one have moved.
 */
record StoredMovedTransactions(ServerClients clients) implements StoredFeature {

  private static final String TRANSACTIONS = "/api/v1/transactions";

  /** Consecutive hash codes choose different shards. */
  private static final List<String> KEYS = List.of("a", "b", "c");

  @Override
  public String name() {
    return "moved-transactions";
  }

  /** Returns the name of the topic and of the producer group. */
  private String topic() throws Exception {
    return "moved-" + clients.brokerName();
  }

  private String open(String key) throws Exception {
    return TRANSACTIONS
        + "/"
        + clients
            .postToCluster(
                TRANSACTIONS, "{\"group\":\"%s\",\"key\":\"%s\"}".formatted(topic(), key))
            .path("id")
            .asString();
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(topic());
    for (String key : KEYS) {
      clients.postToCluster(
          open(key) + "/messages",
          "{\"group\":\"%1$s\",\"topic\":\"%1$s\",\"sequence\":0,\"body\":\"%2$s\"}"
              .formatted(topic(), key));
    }
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    for (String key : KEYS) {
      clients.postToCluster(
          open(key) + "/commit", "{\"group\":\"%s\",\"messages\":[0]}".formatted(topic()));
    }
    assertThat(clients.bodies(topic())).isEqualTo(KEYS);
  }
}
