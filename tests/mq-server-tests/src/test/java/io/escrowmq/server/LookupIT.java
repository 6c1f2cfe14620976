package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.CliRun;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Wire;
import io.escrowmq.saga.EscrowSagas;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.Step;
import io.escrowmq.saga.StepRefused;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** One lookup tells a payment's whole story, on two shards and within the caller's permissions. */
final class LookupIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final String REASON = "the account is closed";
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir private static Path directory;
  private static RunningServer server;
  private static EscrowClient client;
  private static HttpClient http;

  @BeforeAll
  static void start() throws Exception {
    String member;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      member = "127.0.0.1:" + socket.getLocalPort();
    }
    server =
        RunningServer.start(
            directory,
            "--escrowmq.storage.type=raft",
            "--escrowmq.storage.raft.members=" + member,
            "--escrowmq.cluster.shards=2",
            "--escrowmq.cluster.lease=30s",
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret",
            "--escrowmq.security.masked-fields=card*:pin");
    http = HttpClient.newHttpClient();
    client =
        EscrowClient.at(server.nameServer()).user("admin", "admin-secret").timeout(TIMEOUT).start();
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> new Wire(client).brokers(Saga.TOPIC), it -> it.size() == 2);
  }

  @AfterAll
  static void stop() {
    client.close();
    http.close();
    server.close();
  }

  private static JsonNode call(String user, String method, String path, String body)
      throws Exception {
    String login =
        Base64.getEncoder().encodeToString((user + ":" + user + "-secret").getBytes(UTF_8));
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create(server.url() + "/api/v1" + path))
                .header("Authorization", "Basic " + login)
                .header("Content-Type", "application/json")
                .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    return JSON.readTree(response.body());
  }

  private static JsonNode lookup(String user, String key) throws Exception {
    return call(user, "GET", "/lookup?key=" + key, "");
  }

  private static CliRun find(String key) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Cli cli =
        new Cli(
            new CommandEnvironment(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                Set.of(),
                Map.of("MQ_USER", "admin", "MQ_SECRET", "admin-secret")));
    int code =
        Cli.run(
            cli,
            new PrintWriter(out),
            new PrintWriter(err),
            "message",
            "find",
            key,
            "--server=" + server.url());
    return new CliRun(code, out.toString(), err.toString());
  }

  private static void createOperator(String name, String denied) throws Exception {
    call(
        "admin",
        "PUT",
        "/users/" + name,
        "{'secret':'" + name + "-secret','roles':['LOOK','UNMASK']}");
    call(
        "admin",
        "PUT",
        "/users/" + name + "/rights",
        "{'entries':[{'resource':'" + denied + "','actions':['All'],'decision':'DENY'}]}");
  }

  /** Runs sagas with the steps NAME-debit and NAME-credit, of which the second is refused. */
  private static void refuse(String name, List<String> keys) {
    Saga<String> saga =
        Saga.of(name, String.class)
            .step(name + "-debit", it -> it)
            .step(name + "-credit", it -> it);
    EscrowSagas sagas = new EscrowSagas(client, new TextJson());
    sagas.serve(
        Step.of(name + "-debit", String.class, String.class, (it, _) -> it)
            .nothingToUndo()
            .outside());
    sagas.serve(
        Step.of(
                name + "-credit",
                String.class,
                String.class,
                (_, _) -> {
                  throw new StepRefused(REASON);
                })
            .nothingToUndo()
            .outside());
    keys.forEach(key -> sagas.start(saga, key, "100"));
    keys.forEach(key -> assertThat(sagas.awaitEnd(saga, key, TIMEOUT)).isPresent());
  }

  @Test
  void aRefusedPaymentIsShownAsUndoneOnEveryShard() throws Exception {
    List<String> keys = List.of("PAY-1", "PAY-2", "PAY-3", "PAY-4");
    refuse("wire", keys);

    for (String key : keys) {
      JsonNode found = lookup("admin", key);
      assertThat(found.path("sagas").findValuesAsString("key")).containsExactly(key);
      assertThat(found.at("/sagas/0/status").asString()).isEqualTo("UNDONE");
      assertThat(found.at("/sagas/0/steps/0/state").asString()).isEqualTo("UNDONE");
      assertThat(found.at("/sagas/0/steps/1/reason").asString()).isEqualTo(REASON);
      JsonNode command =
          found
              .path("matches")
              .valueStream()
              .filter(it -> it.path("topic").asString().equals("wire-credit"))
              .findFirst()
              .orElseThrow();
      assertThat(command.path("detail").asString()).contains(REASON, "The saga is undone");
      assertThat(lookup("admin", command.path("uniqueId").asString()).path("sagas"))
          .isEqualTo(found.path("sagas"));
    }
    assertThat(
            call("admin", "GET", "/sagas?status=undone&saga=wire", "").findValuesAsString("broker"))
        .contains("escrowmq-0", "escrowmq-1");
    assertThat(find("PAY-1").out()).containsPattern("saga wire +undone").contains(REASON);

    createOperator("eve", "Topic:wire-credit");
    JsonNode denied = lookup("eve", "PAY-1");
    assertThat(denied.path("sagas")).isEmpty();
    assertThat(denied.has("leftOut")).isTrue();
    assertThat(denied.path("matches").toString())
        .contains("wire-debit", "hidden from you")
        .doesNotContain(REASON, "wire-credit");
  }

  @Test
  void aMaskWithholdsTheReasonOfARefusal() throws Exception {
    refuse("card", List.of("CARD-1"));
    createOperator("ann", "Topic:other");

    JsonNode masked = lookup("ann", "CARD-1");
    assertThat(masked.toString()).contains("UNDONE", "\"text\":\"undo\"").doesNotContain(REASON);
    assertThat(lookup("ann", "CARD-1&unmask=ticket").toString()).contains(REASON);
  }

  @Test
  void eachAttemptHasItsException() throws Exception {
    client.send(Outgoing.to("fees", "{}").key("FEE-1"));
    client.listen(
        Listening.to("fees", "fee-ledger").attempts(2).retryAfter(Duration.ofMillis(1)),
        it -> {
          throw new IllegalStateException("locked at attempt " + it.attempt());
        });

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(find("FEE-1").out())
                .contains(
                    "java.lang.IllegalStateException: locked at attempt 1",
                    "java.lang.IllegalStateException: locked at attempt 2"));
    createOperator("bob", "Group:fee-ledger");
    assertThat(lookup("bob", "FEE-1").path("matches").toString())
        .contains("FEE-1")
        .doesNotContain("fee-ledger", "locked");
  }

  @Test
  void aHandledLetterNamesItsHandler() throws Exception {
    client.send(Outgoing.to("taxes", "{}").key("TAX-1"));
    client.listen(
        Listening.to("taxes", "tax-ledger").attempts(1),
        _ -> {
          throw new IllegalStateException("no rate");
        });
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(find("TAX-1").out())
                .containsPattern("tax-ledger +dead +1")
                .doesNotContain("handled"));

    client.listen(Listening.to("%DLQ%tax-ledger", "tax-refunds"), _ -> {});
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(find("TAX-1").out())
                .containsPattern("tax-ledger +dead, handled by tax-refunds")
                .contains("no rate"));
    createOperator("kim", "Group:tax-refunds");
    assertThat(lookup("kim", "TAX-1").path("matches").toString())
        .contains("\"handledBy\":\"***\"")
        .doesNotContain("tax-refunds");
  }

  @Test
  void aManualCommitIsFoundByItsMessagesKeyWithItsParking() throws Exception {
    call("admin", "POST", "/topics", "{'name':'wires','queues':1}");
    call(
        "admin",
        "PUT",
        "/transactions/rules/groups/shop",
        "{'first':'1s','interval':'1s','maxAge':'1s'}");
    String id =
        call("admin", "POST", "/transactions", "{'group':'shop','key':'tx-1'}")
            .path("id")
            .asString();
    String path = "/transactions/" + id;
    call(
        "admin",
        "POST",
        path + "/messages",
        "{'group':'shop','sequence':0,'topic':'wires','keys':['ord-A'],'body':'1'}");
    await()
        .atMost(TIMEOUT)
        .until(() ->
            !call("admin", "GET", "/transactions?state=parked&key=ord-A", "")
                .path("transactions")
                .isEmpty());

    call("admin", "POST", path + "/decision", "{'decision':'commit','reason':'ticket 7'}");

    assertThat(
            call("admin", "GET", "/transactions?state=committed&key=ord-A", "")
                .at("/transactions/0/handle")
                .asString())
        .isEqualTo(id);
    JsonNode matches = lookup("admin", "ord-A").path("matches");
    assertThat(matches).hasSize(1);
    JsonNode steps = matches.at("/0/stored/history/steps");
    assertThat(steps)
        .extracting(it -> it.path("what").asString())
        .containsExactly("HELD", "PARKED", "STORED");
    assertThat(steps.at("/2/detail").asString()).isEqualTo("committed by operator admin: ticket 7");
  }

  @Test
  void aCancellationIsShownWithItsAuthor() throws Exception {
    client.send(
        Outgoing.to("rents", "{}").key("RENT-1").deliverAt(Instant.now().plus(Duration.ofDays(1))));
    String id = lookup("admin", "RENT-1").at("/matches/0/delayed/id").asString();
    assertThat(find("RENT-1").code()).isZero();
    call("admin", "DELETE", "/delayed/" + id + "?reason=moved", "");

    assertThat(lookup("admin", "RENT-1").path("matches")).isEmpty();
    CliRun found = find("RENT-1");
    assertThat(found.code()).isEqualTo(3);
    assertThat(found.out()).containsPattern("rents +cancelled").contains("by admin: moved");
    createOperator("joe", "Topic:rents");
    assertThat(lookup("joe", "RENT-1").path("cancellations")).isEmpty();
  }

  @Test
  void anEmptyResultSaysHowMessagesGetKeys() {
    CliRun run = find("unknown");
    assertThat(run.out() + run.err()).contains("@OutgoingMessage.Key");
  }
}
