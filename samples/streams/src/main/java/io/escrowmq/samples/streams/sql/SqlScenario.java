package io.escrowmq.samples.streams.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs the demo's two jobs on some servers, injects faults, and compares the results with a
 * recount.
 */
final class SqlScenario implements AutoCloseable {
  private static final List<String> JOBS = List.of("fraud", "books");
  private static final int RESULTS_BETWEEN_FAULTS = 4;
  private static final long STEP_INTERVAL_MS = 250;
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final JsonMapper JSON = new JsonMapper();

  private final List<ServerProcess> servers;
  private final DemoDestinations destinations;
  private final PrintStream out;
  private final EscrowClient client;
  private final ShopTraffic traffic;
  private final FutureTask<Boolean> sender = new FutureTask<>(this::sendUntilStopped);
  private volatile boolean sending = true;
  private int revision;

  /** A disturbance after which the results must still be exact. */
  enum Fault {
    KILL_WORKER("kill -9 of the worker; the server starts a new one"),
    FAIL_WEB_HOOK("the web hook responds with 503 for a while"),
    CHANGE_SCRIPTS("new versions of both scripts are applied; their state is kept"),
    KILL_SERVER("kill -9 of the server");

    private final String description;

    Fault(String description) {
      this.description = description;
    }
  }

  SqlScenario(
      List<ServerProcess> servers, DemoDestinations destinations, long seed, PrintStream out) {
    this.servers = servers;
    this.destinations = destinations;
    this.out = out;
    this.traffic = new ShopTraffic(seed);
    this.client =
        EscrowClient.at(
                servers.stream().map(ServerProcess::nameServer).collect(Collectors.joining(";")))
            .timeout(TIMEOUT)
            .start();
  }

  /** Applies the jobs, starts the traffic, and waits for the first results. */
  void start() throws IOException, InterruptedException {
    for (String topic : ShopTraffic.TOPICS) {
      call("POST", "topics", Map.of("name", topic, "queues", 2));
    }
    send(traffic.cards());
    applyScripts();
    Thread thread = new Thread(sender, "traffic");
    thread.setDaemon(true);
    thread.start();
    awaitProgress();
  }

  /** Injects a fault, and waits until both jobs deliver again. */
  void inject(Fault fault, ServerProcess server) throws IOException, InterruptedException {
    out.printf(Locale.ROOT, "%6d alerts: %s%n", destinations.alerts().size(), fault.description);
    switch (fault) {
      case KILL_WORKER -> workerOf(server).orElseThrow().destroyForcibly();
      case FAIL_WEB_HOOK -> destinations.failNextCalls(4);
      case CHANGE_SCRIPTS -> applyScripts();
      case KILL_SERVER -> {
        server.kill();
        server.restart();
      }
    }
    awaitProgress();
  }

  static Optional<ProcessHandle> workerOf(ServerProcess server) {
    return ProcessHandle.of(server.pid()).stream()
        .flatMap(ProcessHandle::children)
        .filter(child -> child.info().commandLine().orElse("").contains("job-worker.jar worker"))
        .findFirst();
  }

  /** Ends the traffic, and returns whether all results equal the recount. */
  boolean finish() throws InterruptedException {
    sending = false;
    joinSender();
    send(traffic.finish());
    boolean complete =
        ConditionPoller.holdsWithin(
            () ->
                destinations.alerts().size() >= traffic.alerts().size()
                    && destinations.unpaid().size() >= traffic.unpaid().size()
                    && destinations.revenue().size() >= traffic.revenue().size()
                    && hasNoLag(),
            TIMEOUT);
    if (!complete) {
      out.println("The jobs have not delivered all results: " + servers.get(0).get("/api/v1/jobs"));
    }
    return !List.of(
            complete,
            hasMessages("alerts", traffic.alerts().size()),
            hasMessages("unpaid", traffic.unpaid().size()),
            hasMessages("revenue", traffic.revenue().size()),
            compare("alerts at the web hook", traffic.alerts(), destinations.alerts()),
            compare("unpaid orders in the database", traffic.unpaid(), destinations.unpaid()),
            compare("daily totals in the database", traffic.revenue(), destinations.revenue()))
        .contains(false);
  }

  /**
   * Whether a topic has exactly the expected number of messages. The topic is checked directly,
   * because the destinations drop repeated ids and keys, and so would hide duplicates.
   */
  private boolean hasMessages(String topic, int expected) throws InterruptedException {
    List<String> queries =
        servers.size() == 1
            ? List.of("")
            : get("cluster/status")
                .path("shards")
                .valueStream()
                .map(it -> "?broker=" + it.path("broker").asString())
                .toList();
    long actual = 0;
    for (String query : queries) {
      actual += get("topics/" + topic + query).required("messages").asLong();
    }
    out.printf(
        Locale.ROOT,
        "%6d messages in the topic %s, %d in the recount: %s%n",
        actual,
        topic,
        expected,
        actual == expected ? "equal" : "DIFFERENT");
    return actual == expected;
  }

  private JsonNode get(String path) throws InterruptedException {
    return request("GET", path, "");
  }

  private boolean hasNoLag() {
    String jobs = servers.get(0).get("/api/v1/jobs");
    return jobs.startsWith("{\"jobs\"")
        && JSON.readTree(jobs).findValues("lag").stream().allMatch(lag -> lag.asLong() == 0);
  }

  private boolean compare(String subject, List<String> expected, List<String> actual) {
    Map<String, Integer> surplus = new TreeMap<>();
    actual.forEach(row -> surplus.merge(row, 1, Integer::sum));
    expected.forEach(row -> surplus.merge(row, -1, Integer::sum));
    surplus.values().removeIf(count -> count == 0);
    out.printf(
        Locale.ROOT,
        "%6d %s, %d in the recount: %s%n",
        actual.size(),
        subject,
        expected.size(),
        surplus.isEmpty()
            ? "equal"
            : "DIFFERENT, for example " + surplus.entrySet().stream().limit(5).toList());
    return surplus.isEmpty();
  }

  /**
   * Creates or updates both jobs. Each update adds a different filter that lets every row pass, so
   * the script changes and its results do not.
   */
  private void applyScripts() throws IOException, InterruptedException {
    revision++;
    for (String job : JOBS) {
      try (InputStream in = requireNonNull(SqlScenario.class.getResourceAsStream(job + ".sql"))) {
        String script = new String(in.readAllBytes(), UTF_8);
        String revised =
            script
                .replace("= m.card;", "= m.card WHERE m.amount > -" + revision + ";")
                .replace("IS NULL;", "IS NULL AND o.amount > -" + revision + ";");
        call("PUT", "jobs/" + job, Map.of("script", revision == 1 ? script : revised));
      }
    }
  }

  private void call(String method, String path, Map<String, Object> body)
      throws InterruptedException {
    request(method, path, JSON.writeValueAsString(body));
  }

  /** Repeats the request while a server is unavailable, or a shard moves to another server. */
  private JsonNode request(String method, String path, String body) throws InterruptedException {
    AtomicReference<String> lastResponse = new AtomicReference<>("");
    ConditionPoller.await(
        "the response to " + method + " " + path,
        () -> {
          String response = servers.get(0).request(method, "/api/v1/" + path, body);
          lastResponse.set(response);
          int status =
              response.startsWith("{") ? JSON.readTree(response).path("status").asInt(200) : 503;
          boolean exists = method.equals("POST") && status == 409;
          if (status / 100 == 4 && !exists) {
            throw new DemoFailure(
                "The server rejected " + method + " " + path + ": " + response, "Check --set.");
          }
          return status < 500;
        });
    return JSON.readTree(lastResponse.get());
  }

  private void awaitProgress() throws InterruptedException {
    int alerts = destinations.alerts().size() + RESULTS_BETWEEN_FAULTS;
    int unpaid = destinations.unpaid().size() + RESULTS_BETWEEN_FAULTS;
    ConditionPoller.await(
        "new results",
        () ->
            sender.isDone()
                || (destinations.alerts().size() >= alerts
                    && destinations.unpaid().size() >= unpaid));
    if (sender.isDone()) {
      joinSender();
    }
  }

  private boolean sendUntilStopped() throws InterruptedException {
    while (sending) {
      send(traffic.next());
      Thread.sleep(STEP_INTERVAL_MS);
    }
    return true;
  }

  private void send(List<Outgoing> messages) {
    client.sendEach(messages).forEach(CompletableFuture::join);
  }

  private void joinSender() throws InterruptedException {
    try {
      sender.get();
    } catch (ExecutionException e) {
      throw new DemoFailure("Sending failed: " + e.getCause(), "Read the server's log.", e);
    }
  }

  @Override
  public void close() {
    sending = false;
    client.close();
  }
}
