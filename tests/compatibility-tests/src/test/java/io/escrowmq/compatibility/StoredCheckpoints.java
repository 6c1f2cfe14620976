package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/** The checkpoints of a consumer's database; see {@code docs/internals/formats/checkpoints.md}. */
record StoredCheckpoints(ServerClients clients) implements StoredFeature {

  private static final String NAME = "checkpointed";
  private static final String APPLICATION = "checkpoint.application";
  private static final int QUERY_OFFSET = 14;
  private static final int COMMIT_OFFSET = 15;
  private static final int EXCHANGE = 30_130;
  private static final List<String> CHECKPOINT_FIELDS =
      List.of("epoch", "sequence", "checkpointId", "positions");

  @Override
  public String name() {
    return "checkpoints";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(NAME);
    clients.send(NAME, "a", "kept");
    clients.send(NAME, "b", "lost");
    call(COMMIT_OFFSET, Map.of("commitOffset", "1"));
    Map<String, String> backup = exchange("WRITE", Map.of("application", "ledger"));
    remembered.setProperty(APPLICATION, "ledger");
    assertThat(exchange("POLL", exchange("WRITE", backup))).containsEntry("status", "ACCEPTED");
    call(COMMIT_OFFSET, Map.of("commitOffset", "2"));
    CHECKPOINT_FIELDS.forEach(it -> remembered.setProperty("checkpoint." + it, backup.get(it)));
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    Map<String, String> backup = new HashMap<>();
    CHECKPOINT_FIELDS.forEach(it -> backup.put(it, remembered.getProperty("checkpoint." + it)));
    if (remembered.containsKey(APPLICATION)) {
      assertThat(exchange("RETURN", Map.of("application", "other")))
          .containsEntry("status", "COPY");
    }
    assertThat(exchange("POLL", backup)).containsEntry("status", "BEHIND");
    assertThat(exchange("RETURN", backup)).containsEntry("epoch", "1");
    assertThat(call(QUERY_OFFSET, Map.of())).containsEntry("offset", "1");
  }

  private Map<String, String> exchange(String action, Map<String, String> checkpoint)
      throws Exception {
    Map<String, String> fields = new HashMap<>(checkpoint);
    fields.putAll(Map.of("action", action, "member", "listener-1"));
    return call(EXCHANGE, fields);
  }

  private Map<String, String> call(int code, Map<String, String> more) throws Exception {
    Map<String, String> fields = new HashMap<>(more);
    fields.putAll(Map.of("consumerGroup", NAME, "topic", NAME, "queueId", "0"));
    return clients.call(code, fields).getExtFields();
  }
}
