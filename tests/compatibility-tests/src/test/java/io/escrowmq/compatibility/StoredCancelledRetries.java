package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.apache.rocketmq.common.message.MessageExt;

/** Two resent dead letters, of which a reset has skipped the first. */
record StoredCancelledRetries(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "cancelled-resends";
  private static final String GROUP = "cancelling";
  private static final String RESETS = "/api/v1/groups/" + GROUP + "/offset-resets";

  @Override
  public String name() {
    return "cancelled-retries";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    clients.ask("PUT", "/api/v1/groups/" + GROUP + "?create=true", "{\"maxRetries\":1}");
    clients.send(TOPIC, "skipped", "skipped");
    clients.send(TOPIC, "waiting", "waiting");
    for (MessageExt message : clients.messages(clients.queue(TOPIC, 0))) {
      clients.consumer().sendMessageBack(message, -1, clients.brokerName(), GROUP);
    }
    clients.join(GROUP);
    resend(0);
    assertThat(skipAll(false)).isEqualTo(2);
    resend(1);
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertThat(skipAll(true)).as("the resends that still wait").isOne();
  }

  private void resend(int offset) throws Exception {
    clients.ask(
        "POST",
        "/api/v1/dead-letters/" + GROUP + "/resends",
        "{\"messages\":[{\"queue\":0,\"offset\":%d}]}".formatted(offset));
  }

  private int skipAll(boolean preview) throws Exception {
    String request =
        "{\"topic\":\"%s\",\"to\":\"LATEST\",\"expected\":100,\"preview\":%s}"
            .formatted(TOPIC, preview);
    return clients.ask("POST", RESETS, request).path("skipped").asInt();
  }
}
