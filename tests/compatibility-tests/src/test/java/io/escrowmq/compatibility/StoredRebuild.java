package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Properties;

/** A rebuild that waits for its application; see {@code docs/internals/formats/checkpoints.md}. */
record StoredRebuild(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "viewed";
  private static final String GROUP = "rebuilt-view";
  private static final String ID = "rebuild.id";
  private static final int QUERY_OFFSET = 14;
  private static final int COMMIT_OFFSET = 15;
  private static final int EXCHANGE = 30_130;

  @Override
  public String name() {
    return "rebuild";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    clients.send(TOPIC, "a", "viewed");
    call(COMMIT_OFFSET, Map.of("commitOffset", "1"));
    exchange("POLL", "0");
    remembered.setProperty(
        ID,
        clients
            .ask("POST", "/api/v1/groups/" + GROUP + "/rebuilds", "{}")
            .required("id")
            .asString());
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    String id = remembered.getProperty(ID);
    assertThat(exchange("POLL", "0"))
        .containsEntry("status", "REBUILD")
        .containsEntry("rebuildId", id);
    assertThat(call(QUERY_OFFSET, Map.of())).containsEntry("offset", "1");
    exchange("FINISH_REBUILD", id);
    assertThat(call(QUERY_OFFSET, Map.of())).containsEntry("offset", "0");
  }

  private Map<String, String> exchange(String action, String id) throws Exception {
    return call(EXCHANGE, Map.of("action", action, "member", "view-1", "rebuildId", id));
  }

  private Map<String, String> call(int code, Map<String, String> more) throws Exception {
    Map<String, String> fields = new HashMap<>(more);
    fields.putAll(Map.of("consumerGroup", GROUP, "topic", TOPIC, "queueId", "0"));
    return clients.call(code, fields).getExtFields();
  }
}
