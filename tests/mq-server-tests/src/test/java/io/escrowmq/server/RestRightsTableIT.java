package io.escrowmq.server;

import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.PolicyEntry.Decision;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.testkit.PermissionTable;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Calls each REST route as each kind of user, and compares the status with the permission table in
 * the manual. A route that is missing from the table fails too. Also calls each route as an
 * operator who is denied a topic.
 */
final class RestRightsTableIT {

  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "rights.md");
  private static final String TOPIC = "secret";
  private static final String GROUP = "others";

  private static final List<String> NAMES_IN_MANUAL =
      List.of(
          "no log-in",
          "no right",
          "Sub",
          "Pub",
          "owner",
          "LOOK",
          "OPERATE",
          "SETTLE",
          "ADMIN",
          "super");

  /** The users, in the same order. The first one is anonymous. */
  private static final List<String> USERS =
      List.of(
          "", "none", "sub", "pub", "owner", "look", "operate", "settle", "administer", "admin");

  private static final String RECEIPTS =
      """
      {"topic":"secret","receipts":[{"queue":0,"offset":0,"popTimeMs":1,"generation":1}]}\
      """;

  /** Valid request bodies for the routes that need one. */
  private static final Map<String, String> BODIES =
      Map.of(
          "POST /api/v1/groups/{group}/receive", "{\"topic\":\"secret\"}",
          "POST /api/v1/groups/{group}/ack", RECEIPTS,
          "POST /api/v1/groups/{group}/release", RECEIPTS,
          "POST /api/v1/groups", "{\"name\":\"others\"}",
          "POST /api/v1/topics", "{\"name\":\"secret\"}",
          "POST /api/v1/transactions", "{\"group\":\"others\",\"key\":\"k\"}",
          "POST /api/v1/transactions/{id}/messages",
              "{\"group\":\"others\",\"sequence\":0,\"topic\":\"secret\",\"body\":\"x\"}",
          "POST /api/v1/transactions/{id}/commit", "{\"group\":\"others\",\"messages\":[]}",
          "POST /api/v1/transactions/{id}/rollback", "{\"group\":\"others\"}",
          "POST /api/v1/checks/{group}/{handle}", "{\"decision\":\"commit\"}");

  private final HttpClient client = HttpClient.newHttpClient();

  @Test
  void everyRouteIsAnsweredAsTheTableSays(@TempDir Path directory) throws Exception {
    PermissionTable table = new PermissionTable(NAMES_IN_MANUAL);
    try (RunningServer server =
        RunningServer.start(
            directory.resolve("data"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret")) {
      Authority authority = server.node().broker().authority();
      user(authority, "none");
      user(authority, "sub", Action.SUB);
      user(authority, "pub", Action.PUB);
      user(authority, "owner", Action.ALL);
      operator(authority, "look", Role.LOOK);
      operator(authority, "operate", Role.OPERATE);
      operator(authority, "settle", Role.SETTLE);
      operator(authority, "administer", Role.ADMIN);
      for (String route : server.routes()) {
        callAsEachUser(server, route, table);
      }
      DeniedTopic denied = new DeniedTopic(server);
      denied.isClosedOnEveryRoute();
      denied.showsNoBodyToAMaintainer();
    }
    table.check(PAGE, "REST API");
  }

  private static void user(Authority authority, String name, Action... actions) {
    Secret secret = new Secret(name + "-secret");
    authority.users().create(new User(name, secret, User.Type.NORMAL, User.Status.ENABLED));
    if (actions.length > 0) {
      List<PolicyEntry> entries =
          List.of("Topic:" + TOPIC, "Group:" + GROUP).stream()
              .flatMap(it -> ResourcePattern.parse(it).stream())
              .map(it -> new PolicyEntry(it, Set.of(actions), List.of(), Decision.ALLOW))
              .toList();
      authority.acls().put(new Acl(name, entries, List.of()));
    }
  }

  private static void operator(Authority authority, String name, Role role) {
    Secret secret = new Secret(name + "-secret");
    authority
        .users()
        .create(new User(name, secret, User.Type.NORMAL, User.Status.ENABLED, Set.of(role)));
  }

  private void callAsEachUser(RunningServer server, String route, PermissionTable table)
      throws IOException, InterruptedException {
    for (String user : USERS) {
      String handle = SampleSend.half(server.node().broker(), GROUP, TOPIC, route + user);
      int status = status(server, route, handle, user);
      table.add(route, status != 401 && status != 403);
    }
  }

  private int status(RunningServer server, String route, String handle, String user)
      throws IOException, InterruptedException {
    String path =
        route
            .substring(route.indexOf(' ') + 1)
            .replaceAll("\\{(handle|id)}", handle)
            .replace("{scope}/{name}", "groups/" + GROUP)
            .replace("jobs/{name}", "jobs/" + GROUP)
            .replace("{group}", GROUP)
            .replaceAll("\\{.*?}|\\*\\*", TOPIC);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(
                URI.create(
                    server.url() + path + (route.startsWith("GET") ? "?group=" + GROUP : "")))
            .header("Content-Type", "application/json")
            .method(
                route.substring(0, route.indexOf(' ')),
                HttpRequest.BodyPublishers.ofString(
                    route.endsWith("/sql/sample")
                        ? "{\"topic\":\"secret\"}"
                        : BODIES.getOrDefault(route, "{}")));
    if (!user.isEmpty()) {
      byte[] login = (user + ":" + user + "-secret").getBytes(StandardCharsets.UTF_8);
      request.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login));
    }
    HttpResponse<InputStream> response = client.send(request.build(), BodyHandlers.ofInputStream());
    response.body().close(); // Do not read the body, because some responses are endless streams.
    return response.statusCode();
  }
}
