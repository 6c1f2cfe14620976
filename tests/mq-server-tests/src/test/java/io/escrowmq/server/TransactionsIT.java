package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests the transaction list and manual decisions, over REST and the command line, on a separate
 * server.
 */
final class TransactionsIT {

  private static final String API = "/api/v1/transactions";
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir private static Path directory;
  private static RunningServer server;

  @BeforeAll
  static void start() {
    server = RunningServer.start(directory);
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void openTransactionsAreListedAndShown() throws Exception {
    String handle = SampleSend.half(door(), "listed", "a");
    SampleSend.half(door(), "listed", "b");

    assertThat(server.json(API + "?topic=listed&limit=1").path("transactions").size()).isEqualTo(1);
    assertThat(server.json(API + "?topic=listed&limit=1").path("complete").asBoolean()).isFalse();
    JsonNode all = server.json(API + "?topic=listed");
    assertThat(all.path("transactions").size()).isEqualTo(2);
    assertThat(all.path("complete").asBoolean()).isTrue();
    assertThat(server.json(API + "?topic=listed&state=parked").path("transactions").isEmpty())
        .isTrue();
    assertThat(server.json(API + "?topic=listed&minAge=5m").path("transactions").isEmpty())
        .isTrue();
    assertThat(server.json(API + "?group=nobody").path("transactions").isEmpty()).isTrue();
    JsonNode byKey = server.json(API + "?key=unique-a").path("transactions");
    assertThat(byKey.size()).isEqualTo(1);
    assertThat(byKey.get(0).path("handle").asString()).isEqualTo(handle);
    JsonNode shown = server.json(API + "/" + handle).path("transaction");
    assertThat(shown.path("state").asString()).isEqualTo("HELD");
    assertThat(shown.path("producerGroup").asString()).isEqualTo("producers");
    assertThat(Instant.parse(shown.path("open").path("nextCheckAt").asString()))
        .isAfter(Instant.parse(shown.path("heldAt").asString()));
  }

  @Test
  void whoDecidesSeesTheMessagesAndFindsThemByTheirKeys() throws Exception {
    String handle = SampleSend.half(door(), "keyed", "transfer-4711");
    JsonNode found = server.json(API + "?key=transfer-4711").path("transactions");
    assertThat(found.size()).isEqualTo(1);
    assertThat(found.get(0).path("handle").asString()).isEqualTo(handle);
    assertThat(found.get(0).at("/keys/0").asString()).isEqualTo("transfer-4711");
    JsonNode message = server.json(API + "/" + handle).at("/messages/0");
    assertThat(message.path("topic").asString()).isEqualTo("keyed");
    assertThat(message.at("/keys/0").asString()).isEqualTo("transfer-4711");
    assertThat(message.at("/properties/KEYS").asString()).isEqualTo("transfer-4711");
    assertThat(message.at("/preview/text").asString()).isEqualTo("half of transfer-4711");

    String joint =
        JSON.readTree(server.request("POST", API, "{\"group\":\"g\",\"key\":\"batch\"}").body())
            .path("id")
            .asString();
    for (int number = 0; number < 2; number++) {
      String body =
          "{\"group\":\"g\",\"sequence\":%d,\"topic\":\"keyed\",\"keys\":\"part-%d\",\"body\":\"{}\"}"
              .formatted(number, number);
      server.request("POST", API + "/" + joint + "/messages", body);
    }
    assertThat(server.json(API + "?key=part-1").at("/transactions/0/handle").asString())
        .isEqualTo(joint);
    assertThat(server.json(API + "/" + joint).path("messages").toString())
        .contains("\"part-0\"", "\"part-1\"", "\"kind\":\"JSON\"");
    assertThat(server.json(API + "/" + joint + "?from=1").path("messages").size()).isEqualTo(1);

    String data = "--data=" + directory;
    assertThat(CliRun.of("tx", "list", "--key", "transfer-4711", data).out()).contains(handle);
    assertThat(CliRun.of("tx", "show", handle, data).out())
        .contains("transfer-4711", "half of transfer-4711");
  }

  @Test
  void severalAreDecidedTogetherAfterALookAtTheirNumbers() throws Exception {
    String first = SampleSend.half(door(), "together", "1");
    String second = SampleSend.half(door(), "together", "2");
    String quick = SampleSend.half(door(), "together", "3");
    String which = "\"preview\":true,\"all\":{\"state\":\"held\",\"topic\":\"together\"}}";
    JsonNode preview = together("{\"decision\":\"rollback\"," + which);
    assertThat(preview.path("count").asInt()).isEqualTo(3);
    assertThat(preview.at("/kinds/0").toString())
        .contains("\"producerGroup\":\"producers\"", "\"topic\":\"together\"", "\"count\":3");
    assertThat(preview.path("handles").toString()).contains(first, second, quick);
    assertThat(
            together("{\"decision\":\"commit\",\"preview\":true,\"all\":{}}")
                .path("count")
                .asInt(-1))
        .as("parked ones, unless others are named")
        .isZero();

    SampleSend.end(door(), quick, Decision.COMMIT);
    String late = SampleSend.half(door(), "together", "4");
    JsonNode done =
        together(
            "{\"decision\":\"rollback\",\"reason\":\"ticket 7\",\"operator\":\"ann@desk\",\"handles\":"
                + preview.path("handles")
                + "}");
    assertThat(done.path("count").asInt()).isEqualTo(2);
    assertThat(done.path("complete").asBoolean()).isTrue();
    assertThat(done.path("refused").size()).isEqualTo(1);
    assertThat(done.at("/refused/0").toString()).contains(quick, "TRANSACTION_DECIDED");
    assertThat(server.json(API + "?topic=together").path("transactions").toString())
        .as("what nobody had seen stays")
        .contains(late)
        .doesNotContain(first, second);

    for (String wrong :
        List.of(
            "{\"decision\":\"rollback\",\"all\":{},\"reason\":\"r\",\"operator\":\"a@b\"}",
            "{\"decision\":\"rollback\",\"preview\":true}",
            "{\"decision\":\"rollback\",\"handles\":[],\"reason\":\"r\",\"operator\":\"a@b\"}",
            "{\"decision\":\"perhaps\",\"preview\":true,\"all\":{}}")) {
      assertThat(together(wrong).path("code").asString()).as(wrong).isEqualTo("INVALID_PARAMETER");
    }
  }

  private static JsonNode together(String wish) throws Exception {
    return JSON.readTree(server.request("POST", API + "/decisions", wish).body());
  }

  @Test
  void theCommandLineDecidesSeveral() throws Exception {
    String data = "--data=" + directory;
    String first = SampleSend.half(door(), "cli-many", "1");
    String second = SampleSend.half(door(), "cli-many", "2");
    CliRun preview =
        CliRun.of("tx", "rollback", "--all", "--state=held", "--topic=cli-many", "--preview", data);
    assertThat(preview.out()).as(preview.err()).contains("would rollback 2 transactions");
    assertThat(CliRun.of("tx", "rollback", first, second, "--reason=r", data).code())
        .as("nobody said yes")
        .isEqualTo(1);
    CliRun done =
        CliRun.of("tx", "rollback", first, second, "--reason=r", "--as=ann@desk", "--yes", data);
    assertThat(done.out()).as(done.err()).contains("rollback: 2 transactions");
    CliRun refused =
        CliRun.of("tx", "commit", first, second, "--reason=r", "--as=ann@desk", "--yes", data);
    assertThat(refused.code()).isEqualTo(4);
    assertThat(refused.out()).contains("transactions that were not changed: 2", first);
    assertThat(CliRun.of("tx", "commit", data).code()).isEqualTo(2);
  }

  @Test
  void aDecisionByHandNeedsReasonAndNameAndIsRecorded() throws Exception {
    String handle = SampleSend.half(door(), "by-hand", "k");
    assertThat(code(post(handle, "decision", "{\"decision\":\"commit\"}")))
        .isEqualTo("INVALID_PARAMETER");
    assertThat(
            code(post(handle, "decision", "{\"decision\":\"commit\",\"operator\":\"ann@desk\"}")))
        .isEqualTo("REASON_NEEDED");
    assertThat(
            code(
                post(
                    handle,
                    "decision",
                    "{\"decision\":\"maybe\",\"operator\":\"ann@desk\",\"reason\":\"r\"}")))
        .isEqualTo("INVALID_PARAMETER");

    HttpResponse<String> done = decide(handle, "commit");
    assertThat(done.statusCode()).isEqualTo(200);
    assertThat(JSON.readTree(done.body()).path("outcome").asString()).isEqualTo("decided");
    assertThat(JSON.readTree(decide(handle, "commit").body()).path("outcome").asString())
        .isEqualTo("repeated");
    HttpResponse<String> refused = decide(handle, "rollback");
    assertThat(refused.statusCode()).isEqualTo(409);
    assertThat(code(refused)).isEqualTo("TRANSACTION_DECIDED");

    JsonNode shown = server.json(API + "/" + handle);
    assertThat(shown.path("transaction").path("state").asString()).isEqualTo("COMMITTED");
    assertThat(shown.path("transaction").path("offset").asLong(-1)).isZero();
    assertThat(shown.path("transaction").path("decided").path("by").asString())
        .isEqualTo("OPERATOR");
    assertThat(shown.path("transaction").path("decided").path("identity").asString())
        .isEqualTo("ann@desk");
    assertThat(shown.path("events").get(0).path("event").asString()).isEqualTo("CONFLICT");
    assertThat(
            server
                .json("/api/v1/messages?topic=by-hand&id=unique-k")
                .at("/messages/0/body")
                .asString())
        .isEqualTo("half of k");
  }

  @Test
  void whatIsNotThereOrNotParkedIsSaid() throws Exception {
    String unknown = "0000000000000001" + "0000000000000002";
    assertThat(server.get(API + "/" + unknown).statusCode()).isEqualTo(404);
    assertThat(code(decide(unknown, "commit"))).isEqualTo("TRANSACTION_NOT_FOUND");
    assertThat(code(server.get(API + "/xyz"))).isEqualTo("INVALID_PARAMETER");
    String held = SampleSend.half(door(), "not-parked", "k");
    HttpResponse<String> refused =
        post(held, "rearm", "{\"operator\":\"ann@desk\",\"reason\":\"r\"}");
    assertThat(code(refused)).isEqualTo("NOT_PARKED");
    for (String query :
        List.of(
            "?state=lost", "?limit=0", "?limit=9999", "?cursor=x", "?minAge=soon", "?minAge=30")) {
      assertThat(code(server.get(API + query))).as(query).isEqualTo("INVALID_PARAMETER");
    }
  }

  @Test
  void conflictsAndExportsTellEveryDecisionOnce() throws Exception {
    Instant before = Instant.now();
    String committed = SampleSend.half(door(), "exported", "with,comma \"q\"");
    String rolledBack = SampleSend.half(door(), "exported", "r");
    SampleSend.end(door(), committed, Decision.COMMIT);
    SampleSend.end(door(), rolledBack, Decision.ROLLBACK);
    SampleSend.end(door(), rolledBack, Decision.COMMIT);

    JsonNode conflict = server.json(API + "/conflicts?from=" + before).at("/events/0");
    assertThat(conflict.path("recorded").asString()).isEqualTo("ROLLBACK");
    assertThat(conflict.path("requested").asString()).isEqualTo("COMMIT");

    HttpResponse<String> csv = server.get(API + "/export?from=" + before);
    assertThat(csv.headers().firstValue("X-EscrowMQ-Trail-Complete")).hasValue("true");
    List<String> lines = csv.body().lines().filter(line -> line.contains("exported")).toList();
    assertThat(lines).hasSize(2);
    assertThat(lines.getFirst())
        .contains(
            ",COMMIT," + committed + ",\"unique-with,comma \"\"q\"\"\",producers,exported,0,0,")
        .contains(",PRODUCER,client-1,");
    assertThat(lines.getLast()).contains(",ROLLBACK," + rolledBack + ",unique-r,producers,");
    assertThat(server.get(API + "/export?bom=true&from=" + before).body())
        .isEqualTo("\uFEFF" + csv.body());
    JsonNode json =
        server.json(API + "/export?format=json&zone=UTC&day=" + before.toString().substring(0, 10));
    assertThat(json.path("trailComplete").asBoolean()).isTrue();
    assertThat(json.path("count").asInt()).isEqualTo(json.path("decisions").size());
    assertThat(json.path("decisions").toString()).contains(committed, rolledBack);
    assertThat(code(server.get(API + "/export"))).isEqualTo("INVALID_PARAMETER");
    assertThat(code(server.get(API + "/export?day=someday"))).isEqualTo("INVALID_PARAMETER");
    assertThat(code(server.get(API + "/export?from=" + before + "&format=xml")))
        .isEqualTo("INVALID_PARAMETER");
  }

  @Test
  void eachProducerGroupHasFiguresOfItsOwn() throws Exception {
    SampleSend.half(door(), "figured", "figured", "1");
    SampleSend.half(door(), "figured", "figured", "2");
    assertThat(server.get("/actuator/prometheus").body())
        .contains(
            "escrowmq_transactions_undecided{producer_group=\"figured\",state=\"held\"} 2.0",
            "escrowmq_transactions_undecided_oldest_ms{producer_group=\"figured\",state=\"held\"} ",
            "escrowmq_broker_transactions_given_up_total 0.0");
  }

  @Test
  void theTimesToDecisionsAreAHistogram() throws Exception {
    SampleSend.end(door(), SampleSend.half(door(), "timed", "k"), Decision.COMMIT);
    assertThat(server.get("/actuator/prometheus").body())
        .contains("# TYPE escrowmq_broker_transaction_decision_seconds histogram")
        .contains("escrowmq_broker_transaction_decision_seconds_bucket{le=\"0.005\"}")
        .containsPattern("escrowmq_broker_transaction_decision_seconds_count [1-9]")
        .doesNotContain("decision_ms");
  }

  @Test
  void rulesOfGroupsAndTopicsAreSetShownAndRemoved() throws Exception {
    String rules = API + "/rules";
    HttpResponse<String> put =
        server.request(
            "PUT",
            rules + "/groups/ruled",
            "{\"first\":\"20s\",\"limit\":3,\"operator\":\"ann@desk\"}");
    assertThat(put.statusCode()).as(put.body()).isEqualTo(200);
    JsonNode effective = server.json(rules + "/effective?group=ruled&topic=any");
    assertThat(effective.path("first").asString()).isEqualTo("20s");
    assertThat(effective.path("interval").asString()).isEqualTo("30s");
    assertThat(server.json(rules).at("/entries/0/name").asString()).isEqualTo("ruled");
    for (String wrong :
        List.of(
            "{\"first\":\"soon\",\"operator\":\"ann@desk\"}",
            "{\"first\":\"30\",\"operator\":\"ann@desk\"}",
            "{\"backoffPercent\":5,\"operator\":\"ann@desk\"}",
            "{\"limit\":3}")) {
      assertThat(code(server.request("PUT", rules + "/groups/ruled", wrong)))
          .as(wrong)
          .isEqualTo("INVALID_PARAMETER");
    }
    HttpResponse<String> removed =
        server.request(
            "PUT",
            rules + "/groups/ruled",
            "{\"onGiveUp\":\"rollback\",\"operator\":\"ann@desk\"}");
    assertThat(removed.statusCode()).isEqualTo(400);
    assertThat(removed.body()).contains("onGiveUp");

    String data = "--data=" + directory;
    CliRun set =
        CliRun.of(
            "tx-rules", "set", "--topic", "t-1", "--interval", "1m", "--backoff", "160", data);
    assertThat(set.code()).as(set.err()).isZero();
    assertThat(CliRun.of("tx-rules", "list", data).out()).contains("t-1", "ruled", "160");
    assertThat(CliRun.of("tx-rules", "show", "--group", "ruled", "--topic", "t-1", data).out())
        .contains("interval 60s", "limit 3");
    assertThat(CliRun.of("tx-rules", "delete", "--topic", "t-1", data).code()).isZero();
    assertThat(CliRun.of("tx-rules", "delete", "--topic", "t-1", data).code()).isEqualTo(3);
    assertThat(CliRun.of("tx-rules", "delete", "--group", "ruled", data).code()).isZero();
    assertThat(server.json(rules).path("entries").isEmpty()).isTrue();
  }

  @Test
  void theCommandLineDoesTheSame() throws Exception {
    String data = "--data=" + directory;
    String handle = SampleSend.half(door(), "cli-tx", "c");
    CliRun list = CliRun.of("tx", "list", "--topic", "cli-tx", data);
    assertThat(list.out()).as(list.err()).contains(handle, "held", "unique-c");
    assertThat(CliRun.of("tx", "show", handle, data).out()).contains("HELD", "cli-tx");
    assertThat(CliRun.of("tx", "commit", handle, data).code()).isEqualTo(2);
    CliRun rearm = CliRun.of("tx", "rearm", handle, "--reason", "r", data);
    assertThat(rearm.code()).isEqualTo(4);
    assertThat(rearm.err()).contains("is not parked", "mq tx show");
    CliRun done =
        CliRun.of("tx", "rollback", handle, "--reason", "ticket 7", "--as", "ann@desk", data);
    assertThat(done.out()).as(done.err()).contains("is decided: rollback");
    assertThat(CliRun.of("tx", "commit", handle, "--reason", "r", data).code()).isEqualTo(4);
    assertThat(CliRun.of("tx", "show", handle, data).out())
        .contains("ROLLED_BACK", "ticket 7", "ann@desk", "CONFLICT");
    assertThat(CliRun.of("tx", "conflicts", data).out())
        .as("a refused operator is no producer")
        .doesNotContain(handle);
    assertThat(CliRun.of("tx", "proposals", data).code()).isZero();
    String from = Instant.now().minusSeconds(60).toString();
    assertThat(CliRun.of("tx", "export", "--from", from, data).out()).contains(handle);
    Path file = directory.resolve("export.json");
    assertThat(
            CliRun.of("tx", "export", "--from", from, "--json", "--output", "" + file, data).code())
        .isZero();
    assertThat(JSON.readTree(Files.readString(file)).path("decisions").toString()).contains(handle);
    assertThat(CliRun.of("tx", "export", data).code()).isEqualTo(2);
    assertThat(CliRun.of("tx", "list", "--json", "--limit", "1", data).out())
        .contains("\"transactions\"");
  }

  private static HttpResponse<String> decide(String handle, String decision) throws Exception {
    return post(
        handle,
        "decision",
        "{\"decision\":\"" + decision + "\",\"operator\":\"ann@desk\",\"reason\":\"ticket 7\"}");
  }

  private static HttpResponse<String> post(String handle, String what, String body)
      throws Exception {
    return server.request("POST", API + "/" + handle + "/" + what, body);
  }

  private static String code(HttpResponse<String> answer) {
    return JSON.readTree(answer.body()).path("code").asString();
  }

  private static BrokerServices door() {
    return server.node().broker();
  }
}
