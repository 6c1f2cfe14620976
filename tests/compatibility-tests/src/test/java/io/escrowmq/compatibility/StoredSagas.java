package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Properties;
import tools.jackson.databind.JsonNode;

/**
 * A complete saga, an undone saga, and a saga that waits for the answer to its second step. The
 * messages have the format of {@code docs/internals/formats/sagas.md}.
 */
record StoredSagas(ServerClients clients) implements StoredFeature {
  private static final String BOOK = "book-hotel";
  private static final String PAY = "take-payment";
  private static final String ENDED = "travel-ended";
  private static final String START =
      """
      {"saga":"travel","key":"%s","steps":[
        {"name":"book-hotel","command":{"city":"Oslo"}},
        {"name":"take-payment","command":{"cents":12000},"pivot":true}]}\
      """;

  @Override
  public String name() {
    return "sagas";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    for (String topic : List.of(BOOK, PAY, ENDED)) {
      clients.createTopic(topic);
    }
    for (String key : List.of("complete", "undone", "running")) {
      send(START.formatted(key));
      answer(token(BOOK, key, "do"), "\"done\":{\"room\":7}");
    }
    answer(token(PAY, "complete", "do"), "\"done\":{\"receipt\":1}");
    awaitStatus("complete", "COMPLETE");
    answer(token(PAY, "undone", "do"), "\"refused\":\"no credit\"");
    answer(token(BOOK, "undone", "undo"), "\"done\":null");
    awaitStatus("undone", "UNDONE");
    remembered.setProperty("saga.token", token(PAY, "running", "do"));
    for (String key : List.of("complete", "undone")) {
      remembered.setProperty("saga." + key, details(key).toString());
    }
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    for (String key : List.of("complete", "undone")) {
      JsonNode written = ServerClients.parse(remembered.getProperty("saga." + key));
      assertThat(JsonFacts.of(key, details(key))).containsAll(JsonFacts.of(key, written));
    }
    assertThat(details("running").at("/saga/status").asString()).isEqualTo("RUNNING");
    // The server handles both messages in order, and must ignore the repeated start.
    send(START.formatted("complete"));
    answer(remembered.getProperty("saga.token"), "\"done\":{\"receipt\":2}");
    if (remembered.containsKey(RESTORED) || hasGuardedRewind(remembered)) {
      answer(recheckToken(), "\"done\":{\"room\":7}");
    }
    awaitStatus("running", "COMPLETE");
    assertThat(details("complete").at("/saga/status").asString()).isEqualTo("COMPLETE");
    assertThat(details("running").at("/saga/steps").findValuesAsString("answer"))
        .containsExactly("{\"room\":7}", "{\"receipt\":2}");
    assertThat(clients.bodies(ENDED))
        .extracting(body -> ServerClients.parse(body).path("key").asString())
        .containsExactly("complete", "undone", "running");
  }

  /**
   * {@link StoredRecoveryEvent} reports a rewind. Servers recheck their sagas after such a report
   * since the release that also introduced {@link StoredQueueOrigins}.
   */
  private static boolean hasGuardedRewind(Properties remembered) {
    return remembered.containsKey("feature.queue-origins");
  }

  private void send(String json) throws Exception {
    clients.producer().send(StoreContent.message("EMQ_SAGA", json));
  }

  private void answer(String token, String outcome) throws Exception {
    send("{\"token\":\"%s\",%s}".formatted(token, outcome));
  }

  /** Waits for a command, and returns the token that its answer needs. */
  private String token(String step, String key, String action) {
    return await(action + " " + step + " of " + key)
        .atMost(TIMEOUT)
        .until(() -> commands(step, key, action), it -> !it.isEmpty())
        .getFirst()
        .path("token")
        .asString();
  }

  /**
   * A restored saga repeats the command of its done step before it completes. If the backup is more
   * than a day old, the saga waits for an operator's retry first.
   */
  private String recheckToken() throws Exception {
    JsonNode saga =
        await("the step's recheck is due")
            .atMost(TIMEOUT)
            .until(
                () -> details("running").path("saga"),
                it -> it.at("/steps/0/state").asString().equals("SETTLING"));
    if (saga.path("status").asString().equals("PARKED")) {
      clients.ask(
          "POST",
          "/api/v1/sagas/" + saga.path("id").asString() + "/retry",
          "{\"reason\":\"no row was cleaned\"}");
    }
    return await("the recheck")
        .atMost(TIMEOUT)
        .until(() -> commands(BOOK, "running", "do"), it -> it.size() == 2)
        .getLast()
        .path("token")
        .asString();
  }

  private List<JsonNode> commands(String step, String key, String action) throws Exception {
    return clients.bodies(step).stream()
        .map(ServerClients::parse)
        .filter(command -> command.path("key").asString().equals(key))
        .filter(command -> command.path("action").asString().equals(action))
        .toList();
  }

  private void awaitStatus(String key, String status) {
    await("the saga " + key)
        .atMost(TIMEOUT)
        .until(() -> details(key).at("/saga/status").asString(), status::equals);
  }

  private JsonNode details(String key) throws Exception {
    String id = clients.get("/api/v1/sagas?saga=travel&key=" + key).at("/sagas/0/id").asString();
    return clients.get("/api/v1/sagas/" + id);
  }
}
