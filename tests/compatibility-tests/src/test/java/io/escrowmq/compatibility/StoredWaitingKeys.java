package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Verdict;
import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;

/** A group that pulls, with messages behind a failed message and behind a dead letter. */
record StoredWaitingKeys(ServerProcess server, ServerClients clients) implements StoredFeature {

  private static final String TOPIC = "card-events";
  private static final String GROUP = "card-view";
  private static final List<String> FAILED = List.of("failed 1", "failed 2", "failed 3");
  private static final List<String> DEAD = List.of("dead 1", "dead 2");

  @Override
  public String name() {
    return "waiting-keys";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic(TOPIC);
    try (EscrowClient client = client()) {
      FAILED.forEach(it -> client.send(Outgoing.to(TOPIC, it).orderedBy("failed")));
      DEAD.forEach(it -> client.send(Outgoing.to(TOPIC, it).orderedBy("dead")));
      client.listen(
          listening()
              .keyWaits(true)
              .onFailure((message, _) ->
                  DEAD.contains(message.text())
                      ? Verdict.deadLetter()
                      : Verdict.retryAfter(Duration.ofHours(1))),
          _ -> {
            throw new IllegalStateException("no such card");
          });
      await("the waiting keys").atMost(TIMEOUT).untilAsserted(this::assertKeysWait);
    }
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    assertKeysWait();
    List<String> received = new CopyOnWriteArrayList<>();
    try (EscrowClient client = client()) {
      client.listen(listening(), message -> received.add(message.text()));
      await("the failed key").atMost(TIMEOUT).until(() -> received.size() >= FAILED.size());
      assertThat(received).isEqualTo(FAILED);
      received.clear();
      clients.ask("POST", "/api/v1/dead-letters/" + GROUP + "/resends", "{\"all\":{}}");
      await("the dead key").atMost(TIMEOUT).until(() -> received.size() >= DEAD.size());
      assertThat(received).isEqualTo(DEAD);
    }
  }

  private void assertKeysWait() throws Exception {
    assertThat(clients.get("/api/v1/groups/" + GROUP + "/waiting-keys").path("keys"))
        .map(it ->
            String.join(
                ", ",
                it.path("cause").asString(),
                it.path("waiting").asString(),
                it.path("exceptionMessage").asString("")))
        .containsExactly("DEAD, 1, no such card", "FAILED, 2, no such card");
  }

  private static Listening listening() {
    return Listening.to(TOPIC, GROUP).byQueue();
  }

  private EscrowClient client() {
    return EscrowClient.at(server.nameServer()).user(Engine.USER, Engine.SECRET).start();
  }
}
