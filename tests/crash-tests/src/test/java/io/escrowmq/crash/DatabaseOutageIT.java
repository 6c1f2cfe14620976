package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.ShardedCluster;
import io.escrowmq.server.process.SimulatedLine;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Three servers with users keep sending while each of two databases is down in turn: the second one
 * drops its connections, and the home database hangs. A server is killed in each outage.
 */
@Tag("campaign")
final class DatabaseOutageIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final String ADMIN = "admin:admin-secret";
  private static final String LEAVER = "leaver:secret-of-leaver";
  private static final String APP_SECRET = "secret-of-app";
  private static final List<String> SETTINGS =
      List.of(
          "--escrowmq.security.enabled=true",
          "--escrowmq.security.admin-user=admin",
          "--escrowmq.security.admin-secret=admin-secret");

  private final HttpClient http = HttpClient.newHttpClient();
  private final ScheduledExecutorService load = Executors.newSingleThreadScheduledExecutor();
  private final AtomicInteger attempts = new AtomicInteger();

  /** The broker of each acknowledged message. */
  private final Map<String, String> acknowledged = new ConcurrentHashMap<>();

  private final Set<String> received = ConcurrentHashMap.newKeySet();
  private final List<EscrowClient> clients = new CopyOnWriteArrayList<>();
  private DevPostgres home;
  private DevPostgres second;
  private SimulatedLine lineToSecond;
  private ShardedCluster cluster;

  @BeforeEach
  void start() throws IOException {
    home = DevPostgres.start();
    second = DevPostgres.start();
    String direct = second.url("mq");
    String address = URI.create(direct.substring("jdbc:".length())).getAuthority();
    lineToSecond = new SimulatedLine(() -> address);
    cluster =
        ShardedCluster.startOnTwoDatabases(
            ServerProcess.newFolder("database-outage").resolve("server"),
            home.url("mq"),
            direct.replace(address, lineToSecond.address()),
            3,
            SETTINGS);
    change("PUT /api/v1/topics/orders", "{\"queues\":2}");
    change("PUT /api/v1/users/app", "{\"secret\":\"" + APP_SECRET + "\",\"type\":\"SUPER\"}");
    change("PUT /api/v1/users/leaver", "{\"secret\":\"secret-of-leaver\",\"roles\":[\"LOOK\"]}");
  }

  @AfterEach
  void stop() {
    load.shutdownNow();
    home.resume();
    lineToSecond.restore();
    clients.forEach(EscrowClient::close);
    if (cluster != null) {
      cluster.close();
    }
    lineToSecond.close();
    second.close();
    home.close();
  }

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void noAcknowledgedMessageIsLostAndNoRevokedUserReturns() {
    EscrowClient client = connect();
    client.listen(Listening.to("orders", "readers"), it -> received.add(it.text()));
    var _ = load.scheduleWithFixedDelay(() -> send(client), 0, 100, TimeUnit.MILLISECONDS);
    List.of(0, 1, 2).forEach(this::awaitTraffic);
    assertThat(status(server(0), LEAVER)).isEqualTo(200);

    lineToSecond.cut();
    awaitOutage("second");
    // The user loses its role instead of its log-in, because repeated refused log-ins are delayed.
    change("PUT /api/v1/users/leaver", "{\"roles\":[]}");
    await(
        "the revocation",
        () -> cluster.servers().stream().allMatch(it -> status(it, LEAVER) == 403));
    killAndRestartTheServerOf(0, "second");
    lineToSecond.restore();
    awaitRecovery();

    home.pause();
    awaitOutage("home");
    killAndRestartTheServerOf(2, "home");
    for (ServerProcess server : cluster.servers()) {
      HttpResponse<String> refused = ask(server, ADMIN, "PUT /api/v1/topics/late", "{}");
      assertThat(refused.statusCode()).as(refused.body()).isEqualTo(503);
      assertThat(refused.body()).contains("database home");
    }
    home.resume();
    awaitRecovery();

    load.shutdown();
    await("the last send", load::isTerminated);
    Set<String> expected = Set.copyOf(acknowledged.keySet());
    Set<String> stored = ConcurrentHashMap.newKeySet();
    connect().listen(Listening.to("orders", "recount"), it -> stored.add(it.text()));
    await("the recount", () -> stored.containsAll(expected) && received.containsAll(expected));
    System.out.printf("%d of %d sends acknowledged and found%n", expected.size(), attempts.get());
  }

  private void killAndRestartTheServerOf(int shard, String database) {
    awaitTraffic(shard);
    ServerProcess victim = ownerOf(shard);
    victim.kill();
    ServerProcess survivor =
        cluster.servers().stream().filter(ServerProcess::isAlive).findFirst().orElseThrow();
    String killed = ownerName(survivor, shard);
    await("the failover", () -> !List.of("", killed).contains(ownerName(survivor, shard)));
    awaitTraffic(shard);
    victim.restart();
    awaitOutage(database);
    for (ServerProcess server : cluster.servers()) {
      assertThat(status(server, "app:" + APP_SECRET)).isEqualTo(200);
      assertThat(status(server, LEAVER)).isEqualTo(403);
      assertThat(ask(server, ADMIN, "GET /api/v1/overview", "").body())
          .contains("DATABASE_UNAVAILABLE");
    }
    try (EscrowClient late = client(victim.nameServer()).timeout(TIMEOUT).start()) {
      String text = "through the restarted server while " + database + " is down";
      acknowledged.put(text, late.send(Outgoing.to("orders", text)).broker());
    }
  }

  /** Waits until all servers name the database, which must not take any out of a load balancer. */
  private void awaitOutage(String database) {
    await(
        "the outage of " + database,
        () -> {
          long checked = cluster.servers().stream().filter(this::checkHealthIfServed).count();
          return checked == cluster.servers().size()
              && cluster.servers().stream()
                  .allMatch(it -> view(it).contains("\"reason\":\"database " + database));
        });
  }

  /**
   * Asserts that the server is healthy, or returns false. No server can accept a message while the
   * only remaining shard moves to a restarted server.
   */
  private boolean checkHealthIfServed(ServerProcess server) {
    List<String> owners = owners(server);
    List<HttpResponse<String>> responses =
        Stream.of("/actuator/health", "/actuator/health/readiness")
            .map(path -> ask(server, ADMIN, "GET " + path, ""))
            .toList();
    if (owners.stream().allMatch(String::isEmpty) || !owners.equals(owners(server))) {
      return false;
    }
    responses.forEach(it -> assertThat(it.statusCode()).as(it.body()).isEqualTo(200));
    return true;
  }

  private List<String> owners(ServerProcess asked) {
    return Stream.of(0, 1, 2).map(shard -> ownerName(asked, shard)).toList();
  }

  private void awaitRecovery() {
    await(
        "one shard on each server",
        () -> {
          assertThat(cluster.servers()).allMatch(it -> status(it, LEAVER) == 403);
          return cluster.servers().stream()
              .map(this::view)
              .allMatch(it ->
                  it.contains("\"cluster-shards-served-here\":1")
                      && !it.contains("\"served\":false"));
        });
    List.of(0, 1, 2).forEach(this::awaitTraffic);
  }

  /** Waits until the shard acknowledges and delivers a new message. */
  private void awaitTraffic(int shard) {
    int first = attempts.get() + 1;
    await(
        "traffic on shard " + shard,
        () ->
            IntStream.rangeClosed(first, attempts.get())
                .mapToObj(Integer::toString)
                .anyMatch(it ->
                    ("escrowmq-" + shard).equals(acknowledged.get(it)) && received.contains(it)));
  }

  /** A send that fails is not acknowledged, and so is not counted. */
  private void send(EscrowClient client) {
    String text = Integer.toString(attempts.incrementAndGet());
    var _ =
        client
            .sendAsync(Outgoing.to("orders", text))
            .thenAccept(sent -> acknowledged.put(text, sent.broker()));
  }

  private EscrowClient connect() {
    String servers =
        cluster.servers().stream().map(ServerProcess::nameServer).collect(joining(";"));
    clients.add(client(servers).start());
    return clients.getLast();
  }

  private static EscrowClient.Builder client(String servers) {
    return EscrowClient.at(servers).user("app", APP_SECRET);
  }

  private ServerProcess server(int number) {
    return cluster.servers().get(number);
  }

  private ServerProcess ownerOf(int shard) {
    String name =
        Awaitility.await()
            .atMost(TIMEOUT)
            .until(() -> ownerName(server(0), shard), it -> !it.isEmpty());
    return server(Integer.parseInt(name.substring("server-".length(), name.indexOf('/'))));
  }

  /** Returns the name of the process that serves the shard, or the empty string. */
  private String ownerName(ServerProcess asked, int shard) {
    Matcher broker =
        Pattern.compile("\"escrowmq-" + shard + "\",\"server\":\"([^\"]*)\"[^}]*\"served\":true")
            .matcher(view(asked));
    return broker.find() ? broker.group(1) : "";
  }

  private String view(ServerProcess server) {
    return ask(server, ADMIN, "GET /api/v1/cluster", "").body();
  }

  private int status(ServerProcess server, String login) {
    return ask(server, login, "GET /api/v1/cluster", "").statusCode();
  }

  private void change(String request, String json) {
    Awaitility.await(request)
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          HttpResponse<String> response = ask(server(0), ADMIN, request, json);
          assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
        });
  }

  private HttpResponse<String> ask(
      ServerProcess server, String login, String request, String json) {
    String[] methodAndPath = request.split(" ", 2);
    return http.sendAsync(
            HttpRequest.newBuilder(URI.create(server.http() + methodAndPath[1]))
                .timeout(Duration.ofMinutes(1))
                .header(
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)))
                .header("Content-Type", "application/json")
                .method(methodAndPath[0], HttpRequest.BodyPublishers.ofString(json))
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .join();
  }

  private static void await(String wish, Callable<Boolean> condition) {
    Awaitility.await(wish).atMost(TIMEOUT).pollInterval(Duration.ofMillis(500)).until(condition);
  }
}
