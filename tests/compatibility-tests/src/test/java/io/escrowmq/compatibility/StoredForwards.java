package io.escrowmq.compatibility;

import static org.awaitility.Awaitility.await;

import java.util.Properties;

/** The cursors between shards, from a reply without a saga, which visits every shard. */
record StoredForwards(ServerClients clients) implements StoredFeature {

  private static final String SET_ASIDE = "escrowmq_broker_sagas_events_set_aside_total";
  private static final String REPLY =
      "{\"token\":\"%1$s-0-do-%1$s\",\"done\":1}".formatted("0".repeat(32));

  @Override
  public String name() {
    return "forwards";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    passThroughAllShards();
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    passThroughAllShards();
  }

  private void passThroughAllShards() throws Exception {
    long before = clients.metric(SET_ASIDE);
    clients.send(StoreContent.message("EMQ_SAGA", REPLY));
    await("the last shard to set the reply aside")
        .atMost(TIMEOUT)
        .until(() -> clients.metric(SET_ASIDE) > before);
  }
}
