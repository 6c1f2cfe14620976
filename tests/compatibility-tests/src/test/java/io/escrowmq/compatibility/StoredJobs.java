package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A stopped SQL job with open windows, joins and matches, whose results need the stored state. */
record StoredJobs(ServerProcess server, ServerClients clients) implements StoredFeature {
  private static final String JOB = "/api/v1/jobs/report";
  private static final Duration WORKER_TIMEOUT = Duration.ofMinutes(3);

  /** The results for the sales 1 and 2 before the update, and 4 after the update. */
  private static final Map<String, List<Integer>> RESULTS =
      Map.ofEntries(
          Map.entry("sql_total", List.of(1, 3, 7)),
          Map.entry("sql_tumble", List.of(7)),
          Map.entry("sql_session", List.of(7)),
          Map.entry("sql_range", List.of(1, 3, 7)),
          Map.entry("sql_lag", List.of(0, 1, 2)),
          Map.entry("sql_first", List.of(1)),
          Map.entry("sql_rank", List.of(1, 2)),
          Map.entry("sql_interval", List.of(3, 5, 6)),
          Map.entry("sql_temporal", List.of(10, 20, 40)),
          Map.entry("sql_lookup", List.of(100, 200, 400)),
          Map.entry("sql_pattern", List.of(3)));

  @Override
  public String name() {
    return "jobs";
  }

  @Override
  public boolean startsProcess() {
    return true;
  }

  @Override
  public void write(Properties remembered) throws Exception {
    for (String topic : List.of("sales", "rates", "shops", "report-late")) {
      clients.createTopic(topic);
    }
    for (String topic : RESULTS.keySet()) {
      clients.createTopic(topic);
    }
    send(row("shops", 100, 0), row("rates", 10, 0), row("rates", 10, 12));
    String script = Files.readString(Path.of("src", "test", "resources", "stored-job.sql"));
    remembered.setProperty("job.script", script);
    clients.ask("PUT", JOB, new JsonMapper().writeValueAsString(Map.of("script", script)));
    send(row("sales", 1, 1), row("sales", 2, 10));
    awaitResults("sql_range", List.of(1));
    awaitResults("sql_total", List.of(1, 3));
    awaitResults("sql_lookup", List.of(100, 200));
    await().atMost(TIMEOUT).until(() -> clients.get(JOB).path("lag").asLong() == 0);
    clients.ask("POST", JOB + "/stop", "");
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    JsonNode job = clients.get(JOB);
    assertThat(job.path("state").asString()).isEqualTo("STOPPED");
    assertThat(job.path("owner").asString()).isEqualTo(Engine.USER);
    assertThat(job.path("script").asString()).isEqualTo(remembered.getProperty("job.script"));

    // The server refuses the script if this release computes other state signatures.
    clients.ask(
        "PUT",
        JOB,
        new JsonMapper().writeValueAsString(Map.of("script", job.path("script").asString())));
    assertThat(clients.get(JOB).path("version")).isEqualTo(job.path("version"));
    clients.ask("POST", JOB + "/start", "");
    if (remembered.containsKey(RESTORED)) {
      assertThat(clients.get("/api/v1/streams/report").toString())
          .as("neither a script nor a start lets a restored job repeat its results")
          .contains("./mq streams resume report");
      clients.ask("POST", "/api/v1/streams/report/resume", "{}");
    }
    send(row("sales", 4, 20), row("sales", 0, 9_000), row("rates", 0, 9_000));
    RESULTS.forEach(this::awaitResults);
    verifyChange(job.path("script").asString());
    clients.ask("POST", JOB + "/stop", "");
  }

  /** The stored total gets a further aggregate, and a new join reads the rates again. */
  private void verifyChange(String script) throws Exception {
    clients.createTopic("sql_added");
    String changed =
        script.replace("sql_total SELECT shop,", "sql_total SELECT shop, MAX(-n) AS added,")
            + "INSERT INTO sql_added SELECT s.n + r.n AS n FROM sold s JOIN rates FOR SYSTEM_TIME AS OF s.ts AS r ON r.shop = s.shop;";
    clients.ask("PUT", JOB, new JsonMapper().writeValueAsString(Map.of("script", changed)));
    send(row("sales", 8, 8_999), row("sales", 0, 9_900), row("rates", 0, 9_900));
    awaitResults("sql_total", List.of(1, 3, 7, 15));
    awaitResults("sql_added", List.of(18));
  }

  private void awaitResults(String topic, List<Integer> expected) {
    await(topic)
        .atMost(WORKER_TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(clients.bodies(topic))
                .as("%s", clients.get(JOB).path("error"))
                .map(it -> ServerClients.parse(it).path("n").asInt())
                .containsExactlyInAnyOrderElementsOf(expected));
  }

  private static Outgoing row(String topic, int value, int second) {
    return Outgoing.to(
            topic, "{\"shop\":\"a\",\"n\":%s,\"ts\":%s}".formatted(value, 1_700_000_040 + second))
        .orderedBy("a");
  }

  private void send(Outgoing... messages) {
    try (EscrowClient client =
        EscrowClient.at(server.nameServer())
            .user(Engine.USER, Engine.SECRET)
            .timeout(TIMEOUT)
            .start()) {
      List.of(messages).forEach(client::send);
    }
  }
}
