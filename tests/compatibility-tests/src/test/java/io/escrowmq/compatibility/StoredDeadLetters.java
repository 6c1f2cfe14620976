package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Properties;
import org.apache.rocketmq.common.message.MessageExt;
import tools.jackson.databind.JsonNode;

/** Four dead letters: one untouched, one resent, one moved to a topic, and one purged. */
record StoredDeadLetters(ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "poisoned";
  private static final String TARGET = "repaired";
  private static final String GROUP = "failing";
  private static final String PATH = "/api/v1/dead-letters/" + GROUP;

  @Override
  public String name() {
    return "dead-letters";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    clients.createTopic(TARGET);
    clients.ask("PUT", "/api/v1/groups/" + GROUP + "?create=true", "{\"maxRetries\":1}");
    for (String body : List.of("untouched", "resent", "moved", "purged")) {
      clients.send(TOPIC, body, body);
    }
    for (MessageExt message : clients.messages(clients.queue(TOPIC, 0))) {
      clients.consumer().sendMessageBack(message, -1, clients.brokerName(), GROUP);
    }
    clients.join(GROUP);
    change("/resends", 1, "");
    change("/moves", 2, ",\"targetTopic\":\"" + TARGET + "\"");
    change("/purges", 3, "");
    remembered.setProperty(
        "dead-letters.list", clients.get(PATH).required("deadLetters").toString());
    remembered.setProperty("dead-letters.steps", stepsOfMoved().toString());
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode letters = clients.get(PATH).path("deadLetters");
    assertThat(letters)
        .map(it -> it.at("/keys/0").asString())
        .containsExactlyInAnyOrder("untouched", "resent");
    assertThat(JsonFacts.of("", letters))
        .containsAll(
            JsonFacts.of("", ServerClients.parse(remembered.getProperty("dead-letters.list"))));
    assertThat(stepsOfMoved()).hasToString(remembered.getProperty("dead-letters.steps"));
    assertThat(clients.bodies(TARGET)).containsExactly("moved");
  }

  private List<String> stepsOfMoved() throws Exception {
    return clients.get("/api/v1/messages/" + TOPIC + "/0/2/life").findValuesAsString("what");
  }

  private void change(String operation, int offset, String moreFields) throws Exception {
    String request =
        "{\"messages\":[{\"queue\":0,\"offset\":%d}],\"preview\":false,\"reason\":\"reviewed\"%s}"
            .formatted(offset, moreFields);
    assertThat(clients.ask("POST", PATH + operation, request).path("count").asInt()).isOne();
  }
}
