package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;

/** A paused consumer group with one waiting message. */
record StoredPause(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "held-back";
  private static final String GROUP = "on-hold";
  private static final String PATH = "/api/v1/groups/" + GROUP;

  @Override
  public String name() {
    return "pause";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    clients.send(TOPIC, "waiting", "waiting");
    clients.ask("PUT", PATH + "/paused?create=true", "{\"paused\":true}");
    remembered.setProperty("pause.since", clients.get(PATH).required("pausedAt").asString());
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    PopClient consumer = new PopClient(clients, GROUP, TOPIC);
    assertThat(clients.get(PATH).path("pausedAt").asString())
        .isEqualTo(remembered.getProperty("pause.since"));
    assertThat(consumer.pop(1)).isEmpty();

    clients.ask("PUT", PATH + "/paused", "{\"paused\":false}");
    assertThat(consumer.pop(1)).hasSize(1);
  }
}
