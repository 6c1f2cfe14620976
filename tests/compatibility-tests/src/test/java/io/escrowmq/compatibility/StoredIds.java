package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Properties;

/** The ids of a shard, and the incarnation in which a consumer has read a message. */
record StoredIds(ServerClients clients) implements StoredFeature {
  private static final String TOPIC = "positioned";
  private static final int GET_STORE_IDENTITY = 30_100;
  private static final int UPDATE_CONSUMER_OFFSET = 15;

  @Override
  public String name() {
    return "ids";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    clients.send(TOPIC, "read", "read");
    clients
        .call(GET_STORE_IDENTITY, Map.of())
        .getExtFields()
        .forEach((key, value) -> remembered.setProperty("ids." + key, value));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertThat(clients.call(GET_STORE_IDENTITY, Map.of()).getExtFields())
        .containsEntry("clusterId", remembered.getProperty("ids.clusterId"))
        .containsEntry("shardId", remembered.getProperty("ids.shardId"));
    Map<String, String> commit =
        Map.of(
            "consumerGroup",
            TOPIC,
            "topic",
            TOPIC,
            "queueId",
            "0",
            "commitOffset",
            "1",
            "incarnation",
            remembered.getProperty("ids.incarnation"));
    assertThat(clients.call(UPDATE_CONSUMER_OFFSET, commit).getCode()).isZero();
  }
}
