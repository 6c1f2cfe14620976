package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Tests operators' logins, roles and audit records. */
final class OperatorsIT {

  private static final String ADMIN = "admin:admin-secret";
  private static final String SESSION = "/api/v1/session";
  private static final String TOPICS = "/api/v1/topics";
  private static final JsonMapper JSON = new JsonMapper();

  @TempDir private static Path directory;
  private static RunningServer server;
  private static HttpClient client;

  @BeforeAll
  static void start() {
    client = HttpClient.newHttpClient();
    server =
        RunningServer.start(
            directory.resolve("data"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret");
  }

  @AfterAll
  static void stop() {
    server.close();
    client.close();
  }

  /** The session of a user who has logged in like a browser. */
  private record Browser(String cookie, String csrf) {

    static Browser logIn(String user, String secret) throws Exception {
      HttpResponse<String> answer = tryToLogIn(user, secret);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
      String cookie = answer.headers().firstValue("Set-Cookie").orElseThrow();
      assertThat(cookie).contains("HttpOnly", "SameSite=Strict", "Path=/");
      return new Browser(
          cookie.substring(0, cookie.indexOf(';')), json(answer).path("csrf").asString());
    }

    HttpResponse<String> get(String path) throws Exception {
      return send(request("GET", path, "").header("Cookie", cookie));
    }

    HttpResponse<String> send(String method, String path, String body) throws Exception {
      return OperatorsIT.send(
          request(method, path, body).header("Cookie", cookie).header("X-CSRF-Token", csrf));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
      return OperatorsIT.send(request);
    }
  }

  private static HttpResponse<String> tryToLogIn(String user, String secret) throws Exception {
    return send(
        request("POST", SESSION, "{\"user\":\"" + user + "\",\"secret\":\"" + secret + "\"}"));
  }

  private static void normalUser(String name) {
    Authority authority = server.node().broker().authority();
    authority
        .users()
        .create(new User(name, new Secret(name + "-pw"), User.Type.NORMAL, User.Status.ENABLED));
  }

  @Test
  void aBrowserLogsInAndOut() throws Exception {
    Browser admin = Browser.logIn("admin", "admin-secret");
    JsonNode session = json(admin.get(SESSION));
    assertThat(session.path("user").asString()).isEqualTo("admin");
    assertThat(session.path("roles").toString())
        .isEqualTo("[\"LOOK\",\"OPERATE\",\"SETTLE\",\"ADMIN\"]");
    assertThat(session.path("asked").asBoolean()).isTrue();
    assertThat(session.path("csrf").asString()).isEqualTo(admin.csrf());
    assertThat(session.path("cluster").asString()).isNotEmpty();
    assertThat(admin.get(TOPICS).statusCode()).isEqualTo(200);
    HttpResponse<String> out = admin.send("DELETE", SESSION, "");
    assertThat(out.statusCode()).isEqualTo(204);
    assertThat(out.headers().firstValue("Set-Cookie").orElseThrow()).contains("Max-Age=0");
    HttpResponse<String> after = admin.get(TOPICS);
    assertThat(after.statusCode()).isEqualTo(401);
    assertThat(after.headers().firstValue("WWW-Authenticate").orElseThrow())
        .as("no dialog of the browser's own")
        .startsWith("Session");
  }

  @Test
  void aChangeByCookieNeedsTheHeaderThatOtherPagesDoNotKnow() throws Exception {
    Browser admin = Browser.logIn("admin", "admin-secret");
    String topic = "{\"name\":\"by-cookie\"}";
    HttpResponse<String> forged =
        send(request("POST", TOPICS, topic).header("Cookie", admin.cookie()));
    assertThat(forged.statusCode()).isEqualTo(403);
    assertThat(forged.body()).contains("NOT_CONFIRMED", "X-CSRF-Token");
    Browser guessing = new Browser(admin.cookie(), "guess");
    assertThat(guessing.send("POST", TOPICS, topic).statusCode()).isEqualTo(403);
    assertThat(admin.send("POST", TOPICS, topic).statusCode()).isEqualTo(201);
    assertThat(as(ADMIN, "DELETE", TOPICS + "/by-cookie", "").statusCode())
        .as("name and secret need none")
        .isEqualTo(204);
  }

  @Test
  void logInsAreCheckedAndSlowedDown() throws Exception {
    normalUser("hasty");
    assertThat(send(request("POST", SESSION, "{}")).statusCode()).isEqualTo(400);
    assertThat(send(request("GET", SESSION, "")).statusCode()).isEqualTo(401);
    HttpResponse<String> early =
        LoginThrottleProbe.slowDown("hasty-pw", secret -> tryToLogIn("hasty", secret));
    assertThat(early.statusCode()).isEqualTo(429);
    assertThat(early.headers().firstValue("Retry-After")).isPresent();
    assertThat(early.headers().firstValue("Set-Cookie")).isEmpty();
  }

  @Test
  void aSessionEndsWithTheRightToLogIn() throws Exception {
    normalUser("leaver");
    for (String end : List.of("{\"secret\":\"leaver-2\"}", "{\"enabled\":false}")) {
      Browser leaver = Browser.logIn("leaver", end.contains("secret") ? "leaver-pw" : "leaver-2");
      assertThat(leaver.get(SESSION).statusCode()).isEqualTo(200);
      assertThat(as(ADMIN, "PUT", "/api/v1/users/leaver", end).statusCode()).isEqualTo(200);
      assertThat(leaver.get(SESSION).statusCode()).isEqualTo(401);
    }
    as(ADMIN, "PUT", "/api/v1/users/leaver", "{\"enabled\":true}");
    Browser last = Browser.logIn("leaver", "leaver-2");
    assertThat(as(ADMIN, "DELETE", "/api/v1/users/leaver", "").statusCode()).isEqualTo(204);
    assertThat(last.get(SESSION).statusCode()).isEqualTo(401);
  }

  @Test
  void administratorsManageUsersWhoseSecretsStayIn() throws Exception {
    String path = "/api/v1/users/carol";
    HttpResponse<String> none = as(ADMIN, "PUT", path, "{}");
    assertThat(none.statusCode()).as("a new user needs a secret").isEqualTo(400);
    HttpResponse<String> made =
        as(ADMIN, "PUT", path, "{\"secret\":\"carol-pw\",\"roles\":[\"OPERATE\"]}");
    assertThat(made.statusCode()).isEqualTo(201);
    assertThat(((ObjectNode) json(made)).without("version").toString())
        .isEqualTo(
            "{\"name\":\"carol\",\"type\":\"NORMAL\",\"enabled\":true,\"roles\":[\"OPERATE\"],\"builtIn\":false}");
    assertThat(as(ADMIN, "PUT", path, "{\"roles\":[\"ADMIN\"]}").statusCode()).isEqualTo(200);
    String carol = "carol:carol-pw";
    assertThat(as(carol, "PUT", path, "{\"roles\":[\"LOOK\"]}").body())
        .as("the secret is as it was")
        .contains("LOOK");
    assertThat(as(carol, "PUT", path, "{\"roles\":[\"ADMIN\"]}").statusCode()).isEqualTo(403);
    assertThat(as(carol, "DELETE", path, "").body())
        .contains("NO_PERMISSION", "role ADMIN", "Ask an administrator");
    JsonNode found = json(as(carol, "GET", "/api/v1/users?search=CAR&limit=1", ""));
    assertThat(found.path("users").get(0).path("name").asString()).isEqualTo("carol");
    assertThat(found.path("total").asInt()).isEqualTo(1);
    JsonNode first = json(as(carol, "GET", "/api/v1/users?limit=1", ""));
    assertThat(first.path("nextCursor").asString()).isEqualTo("admin");
    assertThat(as(carol, "GET", "/api/v1/users", "").body()).doesNotContain("-pw", "secret");
    assertThat(as(carol, "GET", "/api/v1/users?limit=0", "").statusCode()).isEqualTo(400);
    assertThat(as(ADMIN, "PUT", path, "{\"roles\":[\"KING\"]}").statusCode()).isEqualTo(400);
    assertThat(as(ADMIN, "GET", "/api/v1/users/nobody", "").statusCode()).isEqualTo(404);
    assertThat(as(ADMIN, "DELETE", "/api/v1/users/admin", "").statusCode())
        .as("comes from the settings")
        .isEqualTo(409);
  }

  @Test
  void rightsAreGivenAndTakenAway() throws Exception {
    normalUser("app");
    String path = "/api/v1/users/app/rights";
    String entry =
        "{\"entries\":[{\"resource\":\"Topic:orders*\",\"actions\":[\"Pub\"],"
            + "\"decision\":\"ALLOW\",\"addresses\":[\"127.0.0.0/8\"]}]}";
    assertThat(json(as(ADMIN, "PUT", path, entry)).toString()).isEqualTo(entry);
    assertThat(json(as(ADMIN, "GET", path, "")).toString()).isEqualTo(entry);
    for (String wrong :
        List.of(
            "{}",
            entry.replace("Topic:", "Queue:"),
            entry.replace("Pub", "Fly"),
            entry.replace("127.0.0.0/8", "localhost"),
            entry.replace("[\"Pub\"]", "[]"),
            entry.replace("ALLOW", "MAYBE"))) {
      assertThat(as(ADMIN, "PUT", path, wrong).statusCode()).as(wrong).isEqualTo(400);
    }
    assertThat(as("app:app-pw", "PUT", path, entry).statusCode()).isEqualTo(403);
    assertThat(as(ADMIN, "GET", "/api/v1/users/nobody/rights", "").statusCode()).isEqualTo(404);
    assertThat(as(ADMIN, "PUT", path, "{\"entries\":[]}").body()).isEqualTo("{\"entries\":[]}");
  }

  @Test
  void aReadOnlyOperatorComparesAFileAndIsAuditedForApplyingIt() throws Exception {
    as(ADMIN, "PUT", "/api/v1/users/viewer", "{\"secret\":\"viewer-pw\",\"roles\":[\"LOOK\"]}");
    String file = "{\"yaml\":\"roles: {viewer: [ADMIN]}\"}";

    JsonNode diff = json(as("viewer:viewer-pw", "POST", "/api/v1/configuration/comparisons", file));

    assertThat(diff.at("/changes/0/added/0").asString()).isEqualTo("ADMIN");
    assertThat(as("viewer:viewer-pw", "PUT", "/api/v1/configuration", file).statusCode())
        .isEqualTo(403);
    assertThat(as(ADMIN, "GET", "/api/v1/audit?action=change.refused&user=viewer", "").body())
        .contains("PUT /api/v1/configuration");
  }

  @Test
  void theAuditLogSaysWhoChangedWhat() throws Exception {
    String topic = TOPICS + "/audited";
    as(ADMIN, "PUT", topic + "?reason=more%20load", "{\"queues\":2}");
    Browser.logIn("admin", "admin-secret").send("DELETE", topic + "?reason==1%2B1", "");
    JsonNode entries = json(as(ADMIN, "GET", "/api/v1/audit?subject=AUDITED", "")).path("entries");
    assertThat(entries).hasSize(2);
    JsonNode made = entries.get(1);
    assertThat(made.path("user").asString()).isEqualTo("admin");
    assertThat(made.path("from").asString()).isEqualTo("rest@127.0.0.1");
    assertThat(made.path("action").asString()).isEqualTo("topic.create");
    assertThat(made.path("reason").asString()).isEqualTo("more load");
    assertThat(made.path("before").toString()).isEqualTo("{}");
    assertThat(made.path("after").path("readQueues").asInt()).isEqualTo(2);
    assertThat(made.path("after").path("readable").asBoolean()).isTrue();
    assertThat(entries.get(0).path("action").asString()).isEqualTo("topic.delete");
    String csv = as(ADMIN, "GET", "/api/v1/audit/export?action=topic.&subject=audited", "").body();
    assertThat(csv.lines()).hasSize(3);
    assertThat(csv)
        .startsWith("at,user,from,action,subject,before,after,reason\r\n")
        .contains("'=1+1");
    assertThat(as(ADMIN, "GET", "/api/v1/audit?from=yesterday", "").statusCode()).isEqualTo(400);
    assertThat(as(ADMIN, "GET", "/api/v1/audit?cursor=x", "").statusCode()).isEqualTo(400);
    normalUser("curious");
    assertThat(as("curious:curious-pw", "GET", "/api/v1/audit", "").statusCode()).isEqualTo(403);
  }

  private static HttpResponse<String> as(String user, String method, String path, String body)
      throws Exception {
    String login = Base64.getEncoder().encodeToString(user.getBytes(UTF_8));
    return send(request(method, path, body).header("Authorization", "Basic " + login));
  }

  private static HttpRequest.Builder request(String method, String path, String body) {
    return HttpRequest.newBuilder(URI.create(server.url() + path))
        .header("Content-Type", "application/json")
        .method(method, HttpRequest.BodyPublishers.ofString(body));
  }

  private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return client.send(request.build(), BodyHandlers.ofString());
  }

  private static JsonNode json(HttpResponse<String> answer) {
    return JSON.readTree(answer.body());
  }
}
