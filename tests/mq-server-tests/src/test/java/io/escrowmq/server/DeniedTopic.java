package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.QueueId;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A topic with messages in every possible state, and an operator who is denied the topic by an ACL
 * entry. The operator has all roles except user administration.
 */
final class DeniedTopic {

  private static final String TOPIC = "payroll";
  private static final String GROUP = "ledger";
  private static final String LETTERS = "%DLQ%" + GROUP;
  private static final String RETRIES = "%RETRY%" + GROUP;

  /** Occurs in every body, key and unique id of the topic, so that a leak can be detected. */
  private static final String SECRET = "SALARY";

  private static final String BODY = SECRET + "-IN-BODY";
  private static final int MAX_BYTES = 1 << 20;

  /** The route whose response is an endless stream. */
  private static final String STREAM = "GET /api/v1/live";

  private static final List<String> THINGS = List.of(TOPIC, LETTERS, RETRIES, GROUP);

  /** Request bodies with which the routes would change or reveal the topic. */
  private static final Map<String, String> BODIES =
      Map.of(
          "POST /api/v1/topics/{name}/messages",
          "{\"idempotencyKey\":\"k\",\"messages\":[{\"body\":\"forged\"}]}",
          "POST /api/v1/groups/{group}/receive",
          "{\"topic\":\"payroll\"}",
          "POST /api/v1/messages",
          "{\"topic\":\"payroll\",\"body\":\"forged\"}",
          "POST /api/v1/dead-letters/{group}/resends",
          "{\"all\":{}}",
          "POST /api/v1/groups/{name}/offset-resets",
          "{\"topic\":\"%RETRY%ledger\",\"to\":\"LATEST\"}",
          "POST /api/v1/groups/{name}/skips",
          "{\"topic\":\"%RETRY%ledger\",\"queue\":0,\"offset\":0}",
          "POST /api/v1/groups/{name}/retries",
          "{\"topic\":\"%RETRY%ledger\",\"queue\":0,\"offset\":0}",
          "POST /api/v1/transactions/{handle}/decision",
          "{\"decision\":\"commit\",\"reason\":\"x\"}",
          "PUT /api/v1/topics/{name}",
          "{\"attributes\":{\"retention.time\":\"1s\"}}");

  private final HttpClient client = HttpClient.newHttpClient();
  private final RunningServer server;
  private final BrokerServices broker;
  private final String handle;
  private String user = "ann";

  DeniedTopic(RunningServer server) {
    this.server = server;
    this.broker = server.node().broker();
    broker.topics().createOrUpdate(TopicConfig.of(TOPIC, 1));
    broker.operations().groups().createOrUpdate(GroupConfig.of(GROUP, 16));
    for (int delayLevel : new int[] {-1, 1, 18}) {
      SendReceipt sent = SampleSend.send(broker, TOPIC, SECRET + delayLevel, BODY).join();
      SendBackRequest back =
          new SendBackRequest(
              GROUP, sent.positions().getFirst(), "", delayLevel, OptionalInt.empty());
      broker.sending().sendBack(back).toCompletableFuture().join();
    }
    this.handle = SampleSend.half(broker, TOPIC, SECRET);
    await().until(() -> messages(RETRIES) == 1);
    addOperator();
  }

  private void addOperator() {
    broker
        .authority()
        .users()
        .create(
            new User(
                "ann",
                new Secret("ann-secret"),
                User.Type.NORMAL,
                User.Status.ENABLED,
                Set.of(Role.OPERATE, Role.SETTLE)));
    PolicyEntry denial =
        new PolicyEntry(
            ResourcePattern.parse("Topic:payroll*").orElseThrow(),
            Set.of(Action.ALL),
            List.of(),
            Decision.DENY);
    broker.authority().acls().put(new Acl("ann", List.of(denial), List.of()));
  }

  /**
   * Checks that the role MAINTAIN, limited to this topic, can use the lists and sees no body on any
   * route.
   */
  void showsNoBodyToAMaintainer() throws Exception {
    user = "night";
    broker
        .authority()
        .users()
        .create(
            new User(
                user,
                new Secret("ann-secret"),
                User.Type.NORMAL,
                User.Status.ENABLED,
                Set.of(Role.MAINTAIN)));
    List<PolicyEntry> entries =
        Stream.of("*", TOPIC, LETTERS)
            .map(name ->
                new PolicyEntry(
                    ResourcePattern.parse("Topic:" + name).orElseThrow(),
                    Set.of(Action.ALL),
                    List.of(),
                    name.equals("*") ? Decision.DENY : Decision.ALLOW))
            .toList();
    broker.authority().acls().put(new Acl(user, entries, List.of()));
    String encodedBody = Base64.getEncoder().encodeToString(BODY.getBytes(StandardCharsets.UTF_8));
    for (String route : server.routes()) {
      if (route.matches("GET /api.*|POST .*/(tail|search|export)")) {
        for (String thing : List.of(TOPIC, LETTERS)) {
          assertThat(ask(route, thing))
              .as("%s about %s", route, thing)
              .doesNotContain(BODY, encodedBody, "half of " + SECRET);
        }
      }
    }
    broker.operations().groups().createOrUpdate(GroupConfig.of("unrelated", 16));
    SampleSend.send(broker, "%DLQ%unrelated", "k", "m").join();
    assertThat(get("/api/v1/dead-letters"))
        .contains("\"group\":\"ledger\"", "leftOut")
        .doesNotContain("\"group\":\"unrelated\"");
    for (String list :
        List.of(
            "overview",
            "topics?limit=50",
            "topics/payroll",
            "groups?limit=50",
            "groups/ledger",
            "dead-letters",
            "delayed",
            "clients",
            "audit")) {
      assertThat(get("/api/v1/" + list)).as(list).doesNotContain("\"code\":\"NO_PERMISSION\"");
    }
    for (String page :
        List.of("messages?topic=payroll", "dead-letters/ledger", "transactions/" + handle)) {
      assertThat(get("/api/v1/" + page)).as(page).contains(SECRET, "\"masked\":\"NO_PERMISSION\"");
    }
  }

  void isClosedOnEveryRoute() throws Exception {
    for (String route : server.routes()) {
      for (String thing : THINGS) {
        String answer = ask(route, thing);
        assertThat(answer).as("%s about %s", route, thing).doesNotContain(SECRET);
      }
    }
    for (String key : List.of(SECRET, SECRET + "-1", SECRET + "18", handle)) {
      assertThat(get("/api/v1/lookup?key=" + key))
          .contains("\"matches\":[]", "leftOut")
          .doesNotContain(SECRET);
    }
    broker.topics().createOrUpdate(TopicConfig.of("open", 1));
    for (String selection : List.of("{\"all\":{}", "{\"messages\":[{\"queue\":0,\"offset\":0}]")) {
      String letters = "/api/v1/dead-letters/" + GROUP;
      assertThat(send("POST", letters + "/purges", selection + "}")).contains("Topic:payroll*");
      assertThat(send("POST", letters + "/moves", selection + ",\"targetTopic\":\"open\"}"))
          .contains("Topic:payroll*");
    }
    assertThat(messages(TOPIC)).as("messages of the topic").isEqualTo(3);
    assertThat(messages(LETTERS)).as("its dead letters").isEqualTo(1);
    assertThat(messages(RETRIES)).as("its messages that are tried again").isEqualTo(1);
    assertThat(broker.operations().groups().progress().of(GROUP)).isEmpty();
    assertThat(broker.operations().transactionAdmin().find(handle).orElseThrow().entry().state())
        .isEqualTo(TransactionEntry.State.HELD);
    assertThat(get("/api/v1/groups?limit=50")).as("others are still shown").contains(GROUP);
    assertThat(get("/api/v1/topics?limit=50&system=true")).contains(LETTERS);
    assertThat(get("/api/v1/overview")).contains("DEAD_LETTERS_OPEN");
    assertThat(get("/api/v1/dead-letters/" + GROUP)).contains("\"leftOut\":\"", "Topic:payroll*");
    assertThat(get("/api/v1/messages/" + encoded(LETTERS) + "/0/0")).contains("Topic:payroll*");
  }

  private long messages(String topic) {
    return broker.offsets().bounds(new QueueId(topic, 0)).size();
  }

  private String get(String path) throws IOException, InterruptedException {
    return send("GET", path, "");
  }

  private String ask(String route, String thing) throws IOException, InterruptedException {
    if (route.equals(STREAM)) {
      return "";
    }
    String path =
        route
            .substring(route.indexOf(' ') + 1)
            .replaceAll("\\{(handle|id)}", handle)
            .replace("{scope}/{name}", "topics/" + TOPIC)
            .replace("{group}", GROUP)
            .replaceAll("\\{(queue|offset)}", "0")
            .replaceAll("\\{.*?}|\\*\\*", encoded(thing));
    String query = "?group=producers&state=held&day=2026-12-22&topic=" + encoded(thing);
    return send(
        route.substring(0, route.indexOf(' ')), path + query, BODIES.getOrDefault(route, "{}"));
  }

  private String send(String method, String path, String body)
      throws IOException, InterruptedException {
    String login =
        Base64.getEncoder().encodeToString((user + ":ann-secret").getBytes(StandardCharsets.UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.url() + path))
            .header("Content-Type", "application/json")
            .header("Authorization", "Basic " + login)
            .method(method, HttpRequest.BodyPublishers.ofString(body))
            .build();
    HttpResponse<InputStream> response = client.send(request, BodyHandlers.ofInputStream());
    try (InputStream answer = response.body()) {
      return new String(answer.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
    }
  }

  private static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }
}
