package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the REST API of a server with authentication. */
final class SecuredServerIT {

  private static final String ADMIN = "admin:admin-secret";
  private static final String LOOKER = "looker:looker-pw";
  private static final String TELLER = "teller:teller-pw";
  private static final String PAYMENT =
      "{\"group\":\"payments\",\"sequence\":0,\"topic\":\"payments\",\"body\":\"x\"}";

  @TempDir private static Path directory;
  private static RunningServer server;

  @BeforeAll
  static void start() throws IOException {
    Path secret = Files.writeString(directory.resolve("secret"), "admin-secret\n");
    server =
        RunningServer.start(
            directory.resolve("data"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret-file=" + secret,
            "--escrowmq.transactions.four-eyes=true");
    Authority authority = server.node().broker().authority();
    authority
        .users()
        .create(new User("second", new Secret("second-pw"), User.Type.SUPER, User.Status.ENABLED));
    authority
        .users()
        .create(new User("looker", new Secret("looker-pw"), User.Type.NORMAL, User.Status.ENABLED));
    authority
        .acls()
        .put(
            new Acl(
                "looker",
                List.of(
                    new PolicyEntry(
                        ResourcePattern.parse("Cluster:*").orElseThrow(),
                        Set.of(Action.GET),
                        List.of(),
                        Decision.ALLOW)),
                List.of()));
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void theApiIsForSuperUsers() throws Exception {
    assertThat(status("/api/v1/topics", null)).isEqualTo(401);
    assertThat(status("/api/v1/topics", "admin:wrong")).isEqualTo(401);
    assertThat(status("/api/v1/topics", "nobody:x")).isEqualTo(401);
    assertThat(status("/api/v1/topics", "admin")).isEqualTo(401);
    assertThat(status("/api/v1/topics", "looker:looker-pw")).isEqualTo(403);
    assertThat(status("/api/v1/topics", "admin:admin-secret")).isEqualTo(200);
    assertThat(status("/api;x=y/v1/topics", null)).isNotEqualTo(200);
    assertThat(status("//api/v1/topics", null)).isNotEqualTo(200);
    assertThat(status("/actuator/health/../../api/v1/topics", null)).isNotEqualTo(200);
    assertThat(status("/actuator/health/%2e%2e/prometheus", null)).isNotEqualTo(200);
  }

  @Test
  void pagesOfStrangersChangeNothingInTheNameOfAUser() throws Exception {
    String login = Base64.getEncoder().encodeToString(ADMIN.getBytes(StandardCharsets.UTF_8));
    new CrossSiteRequestChecks(URI.create(server.url()))
        .checkForeign("Host: mq.example", "Authorization: Basic " + login);
  }

  @Test
  void metricsAreForWhoMayLookAndHealthIsForAll() throws Exception {
    assertThat(status("/actuator/prometheus", null)).isEqualTo(401);
    assertThat(status("/actuator/prometheus", "looker:looker-pw")).isEqualTo(200);
    HttpResponse<String> health = get("/actuator/health", null);
    assertThat(health.statusCode()).isEqualTo(200);
    assertThat(health.body()).contains("UP").doesNotContain("storage");
  }

  @Test
  void aRefusedScrapeNamesTheSmallestPermission() throws Exception {
    producer("scraper");
    HttpResponse<String> refused = get("/actuator/prometheus", "scraper:scraper-pw");
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.body()).contains("mq acl allow NAME Cluster:DefaultCluster get");

    ResourcePattern cluster = ResourcePattern.parse("Cluster:DefaultCluster").orElseThrow();
    PolicyEntry get = new PolicyEntry(cluster, Set.of(Action.GET), List.of(), Decision.ALLOW);
    server.node().broker().authority().acls().put(new Acl("scraper", List.of(get), List.of()));

    assertThat(status("/actuator/prometheus", "scraper:scraper-pw")).isEqualTo(200);
  }

  @Test
  void whoGuessesHasToWaitAndOthersDoNot() throws Exception {
    producer("guessed");
    HttpResponse<String> early =
        LoginThrottleProbe.slowDown(
            "guessed-pw", secret -> get("/api/v1/topics", "guessed:" + secret));
    assertThat(early.statusCode()).as("also with the right secret").isEqualTo(429);
    assertThat(early.headers().firstValue("Retry-After")).isPresent();
    assertThat(early.body()).contains("TOO_MANY_LOGINS");
    assertThat(status("/api/v1/topics", ADMIN)).isEqualTo(200);
    assertThat(get("/actuator/prometheus", ADMIN).body())
        .containsPattern("escrowmq_rest_logins_refused_total ([5-9]|[1-9]\\d)")
        .containsPattern("escrowmq_rest_logins_delayed_total [1-9]");
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> status("/api/v1/topics", "guessed:guessed-pw") == 403);
  }

  @Test
  void aPortForMetricsAsksTheSameUsers() throws Exception {
    try (RunningServer apart =
        RunningServer.start(
            directory.resolve("apart"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret",
            "--management.server.port=0")) {
      JsonNode endpoints =
          new JsonMapper()
              .readTree(Files.readString(directory.resolve("apart").resolve("endpoints.json")));
      String api = "http://" + endpoints.path("http").asString();
      String metrics = "http://" + endpoints.path("management").asString();
      assertThat(apart.url()).isEqualTo(api).isNotEqualTo(metrics);
      assertThat(getFrom(api + "/api/v1/topics", ADMIN).statusCode()).isEqualTo(200);
      assertThat(getFrom(metrics + "/actuator/health", null).statusCode()).isEqualTo(200);
      assertThat(getFrom(metrics + "/actuator/prometheus", null).statusCode()).isEqualTo(401);
      assertThat(getFrom(metrics + "/actuator/prometheus", ADMIN).body()).contains("escrowmq_up");
      assertThat(getFrom(metrics + "/api/v1/topics", null).statusCode()).isEqualTo(401);
      assertThat(getFrom(metrics + "/api/v1/topics", ADMIN).statusCode()).isEqualTo(404);
    }
  }

  @Test
  void nothingWithoutUsersListensBeyondLoopback() {
    assertThatThrownBy(() ->
            RunningServer.start(
                directory.resolve("open"),
                "--management.server.port=0",
                "--management.server.address=0.0.0.0"))
        .hasStackTraceContaining("management.server.address=0.0.0.0");
  }

  @Test
  void bodiesThatNobodyNeedsAreRefusedBeforeTheyAreRead() throws Exception {
    String opening = "{\"group\":\"" + "g".repeat(1 << 20) + "\"}";
    HttpResponse<String> refused = post("/api/v1/transactions", TELLER, opening);
    assertThat(refused.statusCode()).isEqualTo(413);
    assertThat(refused.body()).contains("TOO_LONG", "1048576 bytes");
    HttpRequest ofUnknownLength =
        HttpRequest.newBuilder(URI.create(server.url() + "/api/v1/topics"))
            .header("Authorization", basic(ADMIN))
            .header("Content-Type", "application/json")
            .POST(
                HttpRequest.BodyPublishers.ofInputStream(
                    () -> new ByteArrayInputStream(opening.getBytes(StandardCharsets.UTF_8))))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(ofUnknownLength, BodyHandlers.ofString()).statusCode()).isEqualTo(413);
    }
  }

  @Test
  void theRefusalSaysWhatToDo() throws Exception {
    HttpResponse<String> refused = get("/api/v1/topics", null);
    assertThat(refused.headers().firstValue("WWW-Authenticate").orElseThrow()).startsWith("Basic");
    assertThat(refused.body()).contains("NOT_AUTHENTICATED", "MQ_USER");
  }

  @Test
  void withoutAnAdministratorItDoesNotStart() {
    Path other = directory.resolve("other");
    assertThatThrownBy(() -> RunningServer.start(other, "--escrowmq.security.enabled=true"))
        .hasStackTraceContaining("needs its administrator's secret");
    assertThatThrownBy(() ->
            RunningServer.start(
                other,
                "--escrowmq.security.enabled=true",
                "--escrowmq.security.admin-user=admin",
                "--escrowmq.security.admin-secret=short"))
        .hasStackTraceContaining("short enough to be guessed");
  }

  @Test
  void theSecondOperatorConfirmsTogetherWhatTheFirstProposed() throws Exception {
    String handles =
        "[\"%s\",\"%s\"]"
            .formatted(
                SampleSend.half(server.node().broker(), "jointly", "1"),
                SampleSend.half(server.node().broker(), "jointly", "2"));
    SampleSend.half(server.node().broker(), "jointly", "3");
    String path = "/api/v1/transactions/decisions";
    String wish = "{\"decision\":\"rollback\",\"reason\":\"ticket 7\",\"handles\":" + handles + "}";
    assertThat(post(path, "admin:admin-secret", wish).body()).contains("\"proposed\":2");
    assertThat(post(path, "admin:admin-secret", wish).body())
        .contains("\"count\":0", "SECOND_OPERATOR_NEEDED");
    String proposed =
        "{\"decision\":\"rollback\",\"preview\":true,"
            + "\"all\":{\"topic\":\"jointly\",\"proposed\":true}}";
    assertThat(post(path, "second:second-pw", proposed).body())
        .contains("\"count\":2", "\"complete\":true");
    assertThat(post(path, "second:second-pw", wish).body())
        .contains("\"count\":2", "\"proposed\":0");
  }

  @Test
  void decisionsByHandTakeTwoOperatorsAndTheirRealNames() throws Exception {
    String handle = SampleSend.half(server.node().broker(), "four-eyes", "k");
    String path = "/api/v1/transactions/" + handle + "/decision";
    String wish = "{\"decision\":\"commit\",\"reason\":\"ticket 7\"}";
    String pretended = "{\"decision\":\"commit\",\"reason\":\"r\",\"operator\":\"second\"}";

    assertThat(post(path, "looker:looker-pw", wish).statusCode()).isEqualTo(403);
    HttpResponse<String> proposed = post(path, "admin:admin-secret", wish);
    assertThat(proposed.statusCode()).isEqualTo(202);
    assertThat(proposed.body()).contains("\"proposed\"", "\"operator\":\"admin\"");
    assertThat(post(path, "admin:admin-secret", wish).body()).contains("SECOND_OPERATOR_NEEDED");
    assertThat(post(path, "admin:admin-secret", pretended).statusCode()).isEqualTo(400);
    assertThat(post(path, "second:second-pw", wish.replace("commit", "rollback")).body())
        .contains("OTHER_DECISION_PROPOSED");
    assertThat(get("/api/v1/transactions/proposals", "second:second-pw").body()).contains(handle);
    HttpResponse<String> confirmed = post(path, "second:second-pw", wish);
    assertThat(confirmed.statusCode()).isEqualTo(200);
    assertThat(confirmed.body()).contains("\"decided\"");
    assertThat(get("/api/v1/transactions/" + handle, "second:second-pw").body())
        .contains("COMMITTED", "(proposed by admin: ticket 7)", "CONFIRMED", "PROPOSED");
  }

  @Test
  void theProposalOfADeletedOperatorDoesNotCount() throws Exception {
    String path =
        "/api/v1/transactions/" + SampleSend.half(server.node().broker(), "orphaned", "k");
    String wish = "{\"decision\":\"commit\",\"reason\":\"ticket 8\"}";
    post("/api/v1/users/leaver", ADMIN, "{\"secret\":\"leaver-pw\",\"roles\":[\"SETTLE\"]}");
    assertThat(post(path + "/decision", "leaver:leaver-pw", wish).statusCode()).isEqualTo(202);
    server.node().broker().authority().users().delete("leaver");

    assertThat(post(path + "/decision", ADMIN, wish).statusCode()).isEqualTo(202);
    assertThat(get(path, ADMIN).body()).contains("leaver may no longer decide");
    assertThat(post(path + "/decision", "second:second-pw", wish).statusCode()).isEqualTo(200);
  }

  @Test
  void aProposalIsTakenBackWithAReason() throws Exception {
    String handle = SampleSend.half(server.node().broker(), "taken-back", "k");
    String path = "/api/v1/transactions/" + handle;
    String wish = "{\"decision\":\"commit\",\"reason\":\"ticket 9\"}";
    String why = "{\"reason\":\"wrong one\"}";
    assertThat(post(path + "/withdraw", ADMIN, why).body()).contains("PROPOSAL_NOT_FOUND");
    assertThat(post(path + "/decision", ADMIN, wish).statusCode()).isEqualTo(202);
    assertThat(post(path + "/withdraw", ADMIN, "{}").body()).contains("REASON_NEEDED");
    assertThat(post(path + "/withdraw", "looker:looker-pw", why).statusCode()).isEqualTo(403);
    HttpResponse<String> withdrawn = post(path + "/withdraw", ADMIN, why);
    assertThat(withdrawn.statusCode()).isEqualTo(200);
    assertThat(withdrawn.body()).contains("\"withdrawn\"");
    assertThat(get("/api/v1/transactions/proposals", ADMIN).body()).doesNotContain(handle);
    assertThat(get(path, ADMIN).body()).contains("\"HELD\"");
  }

  @Test
  void oneOperatorDoesNotDecideAsTheProducerInstead() throws Exception {
    String handle = SampleSend.half(server.node().broker(), "billing", "alone", "a");
    producer("payer", "Group:payments", "Topic:payments");
    String payments = "/api/v1/transactions";
    String opening = "{\"group\":\"payments\",\"key\":\"p-1\"}";
    HttpResponse<String> opened = post(payments, "payer:payer-pw", opening);
    assertThat(opened.statusCode()).isEqualTo(201);
    String id = opened.body().replaceAll(".*\"id\":\"(\\w+)\".*", "$1");

    for (HttpResponse<String> answer :
        List.of(
            post("/api/v1/checks/billing/" + handle, ADMIN, "{\"decision\":\"commit\"}"),
            post(payments, ADMIN, opening),
            post(payments + "/" + id + "/messages", ADMIN, PAYMENT),
            post(
                payments + "/" + id + "/commit", ADMIN, "{\"group\":\"payments\",\"messages\":[]}"),
            post(payments + "/" + id + "/rollback", ADMIN, "{\"group\":\"payments\"}"))) {
      assertThat(answer.statusCode()).isEqualTo(403);
      assertThat(answer.body()).contains("four-eyes", "normal user with Pub", "mq tx commit");
    }
    assertThat(get(payments + "/" + handle, ADMIN).body()).contains("\"HELD\"");
    assertThat(get(payments + "/" + id, ADMIN).body()).contains("\"HELD\"");
  }

  @Test
  void whoHasTheRoleToSettleIsAnOperatorAndNoProducer() throws Exception {
    String handle = SampleSend.half(server.node().broker(), "settled", "settling", "s");
    producer("settler", "Topic:settling");
    String settler = "settler:settler-pw";
    String path = "/api/v1/transactions/" + handle + "/decision";
    String wish = "{\"decision\":\"commit\",\"reason\":\"ticket 8\"}";
    assertThat(post(path, settler, wish).statusCode()).isEqualTo(403);
    assertThat(send("PUT", "/api/v1/users/settler", ADMIN, "{\"roles\":[\"SETTLE\"]}").body())
        .contains("SETTLE");
    HttpResponse<String> alone =
        post("/api/v1/checks/settled/" + handle, settler, "{\"decision\":\"commit\"}");
    assertThat(alone.statusCode()).isEqualTo(403);
    assertThat(alone.body()).contains("settler may decide transactions manually", "four-eyes");
    assertThat(post(path, settler, wish).statusCode()).isEqualTo(202);
    assertThat(post(path, ADMIN, wish).body()).contains("decided");
    assertThat(send("DELETE", "/api/v1/topics/settling", settler, "").body())
        .contains("the role OPERATE");
  }

  @Test
  void anApplicationNeedsTheRightsOfAProducerAndNoMore() throws Exception {
    producer("teller", "Group:transfers", "Topic:debits");
    String api = "/api/v1/transactions";
    String opening = "{\"group\":\"transfers\",\"key\":\"t-1\"}";
    String wish = "{\"group\":\"transfers\",\"messages\":[0]}";
    String message = PAYMENT.replace("payments", "transfers");
    HttpResponse<String> opened = post(api, TELLER, opening);
    assertThat(opened.statusCode()).isEqualTo(201);
    String id = opened.body().replaceAll(".*\"id\":\"(\\w+)\".*", "$1");
    String messages = api + "/" + id + "/messages";

    HttpResponse<String> elsewhere = post(messages, TELLER, message);
    assertThat(elsewhere.statusCode()).isEqualTo(403);
    assertThat(elsewhere.body()).contains("teller may not Pub Topic:transfers", "mq acl allow");
    String allowed = message.replace("\"topic\":\"transfers\"", "\"topic\":\"debits\"");
    assertThat(post(messages, TELLER, allowed).statusCode()).isEqualTo(200);
    for (HttpResponse<String> stranger :
        List.of(
            post(api, LOOKER, opening),
            post(messages, LOOKER, allowed),
            get(messages + "?group=transfers", LOOKER),
            post(api + "/" + id + "/commit", LOOKER, wish),
            post(api + "/" + id + "/rollback", LOOKER, wish))) {
      assertThat(stranger.statusCode()).isEqualTo(403);
      assertThat(stranger.body()).contains("looker may not Pub");
    }
    assertThat(get(messages + "?group=transfers", TELLER).body()).contains("\"debits\"");
    assertThat(post(api + "/" + id + "/commit", TELLER, wish).statusCode()).isEqualTo(200);

    assertThat(get(api + "/" + id, ADMIN).body())
        .contains("\"identity\":\"teller, rest@127.0.0.1\"");
    assertThat(status(api, TELLER)).isEqualTo(403);
    assertThat(status(api + "/" + id, TELLER)).isEqualTo(403);
    assertThat(status(api + "/rules", TELLER)).isEqualTo(403);
    assertThat(post(api + "/" + id + "/decision", TELLER, wish).statusCode()).isEqualTo(403);
    assertThat(post(api + "/" + id + "/rearm", TELLER, wish).statusCode()).isEqualTo(403);
  }

  /** Creates a user with the password NAME-pw that may send to the given resources. */
  private static void producer(String name, String... resources) {
    Authority authority = server.node().broker().authority();
    authority
        .users()
        .create(new User(name, new Secret(name + "-pw"), User.Type.NORMAL, User.Status.ENABLED));
    List<PolicyEntry> entries =
        Arrays.stream(resources)
            .map(it ->
                new PolicyEntry(
                    ResourcePattern.parse(it).orElseThrow(),
                    Set.of(Action.PUB),
                    List.of(),
                    Decision.ALLOW))
            .toList();
    authority.acls().put(new Acl(name, entries, List.of()));
  }

  @Test
  void whoMaySendToATopicMayAnswerForItsTransactionsAndNoOthers() throws Exception {
    producer("batch", "Topic:pull-mine");
    String mine = SampleSend.half(server.node().broker(), "pulling", "pull-mine", "m");
    String others = SampleSend.half(server.node().broker(), "pulling", "pull-others", "o");
    String checks = "/api/v1/checks/pulling";
    String wish = "{\"decision\":\"commit\"}";

    assertThat(status(checks, null)).isEqualTo(401);
    assertThat(get(checks, "batch:batch-pw").body()).contains(mine).doesNotContain(others);
    HttpResponse<String> refused = post(checks + "/" + others, "batch:batch-pw", wish);
    assertThat(refused.statusCode()).isEqualTo(403);
    assertThat(refused.body()).contains("batch may not Pub Topic:pull-others");
    assertThat(post(checks + "/" + mine, "batch:batch-pw", wish).body()).contains("decided");
    assertThat(status("/api/v1/transactions/" + mine, "batch:batch-pw")).isEqualTo(403);
  }

  @Test
  void theFourEyesRuleNeedsUsers() {
    assertThatThrownBy(() ->
            RunningServer.start(
                directory.resolve("third"), "--escrowmq.transactions.four-eyes=true"))
        .hasStackTraceContaining("The four-eyes rule needs users");
  }

  private static HttpResponse<String> post(String path, String user, String body) throws Exception {
    return send("POST", path, user, body);
  }

  private static HttpResponse<String> send(String method, String path, String user, String body)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.url() + path))
            .header("Authorization", basic(user))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, BodyHandlers.ofString());
    }
  }

  private static String basic(String user) {
    return "Basic " + Base64.getEncoder().encodeToString(user.getBytes(StandardCharsets.UTF_8));
  }

  private static int status(String path, String user) throws Exception {
    return get(path, user).statusCode();
  }

  private static HttpResponse<String> get(String path, String user) throws Exception {
    return getFrom(server.url() + path, user);
  }

  private static HttpResponse<String> getFrom(String url, String user) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url));
    if (user != null) {
      request.header("Authorization", basic(user));
    }
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request.build(), BodyHandlers.ofString());
    }
  }
}
