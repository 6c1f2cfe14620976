package io.escrowmq.server.comparison;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.RunningServer;
import io.escrowmq.spi.protocol.BrokerServices;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * A single server or a cluster. Each operation goes to a random server, and its result is recorded.
 * A request is written as {@code METHOD path body}, with single quotes in JSON.
 */
final class ComparedSite {
  static final Duration TIMEOUT = Duration.ofSeconds(90);
  static final String ADMIN = "admin";

  private final List<RunningServer> servers;
  private final HttpClient client;
  private final Path certificate;
  private final Random choice;
  private List<RecordedResult> results = new ArrayList<>();
  private String user = ADMIN;

  ComparedSite(List<RunningServer> servers, HttpClient client, Path certificate, long seed) {
    this.servers = servers;
    this.client = client;
    this.certificate = certificate;
    this.choice = new Random(seed);
  }

  List<RecordedResult> results() {
    return results;
  }

  HttpClient client() {
    return client;
  }

  RunningServer anyServer() {
    return servers.get(choice.nextInt(servers.size()));
  }

  List<BrokerServices> brokers() {
    return servers.stream()
        .flatMap(it ->
            NodeLifecycle.brokers(it.context().getBean(NodeLifecycle.class).require()).stream())
        .toList();
  }

  /** Returns the site with the same records, as another user calls its ports. */
  ComparedSite as(String name) {
    ComparedSite other = new ComparedSite(servers, client, certificate, choice.nextLong());
    other.results = results;
    other.user = name;
    return other;
  }

  RecordedResult rest(String request) {
    return record(call("REST", request, login(user)));
  }

  RecordedResult http(String request, String... headers) {
    return record(
        call(
            "HTTP",
            request,
            Stream.concat(Stream.of(login(user)), Stream.of(headers)).toArray(String[]::new)));
  }

  /**
   * Repeats a read of the REST API until background work has finished, and records the last result.
   */
  RecordedResult await(String request, Predicate<JsonNode> condition) {
    return record(
        poll(
            () -> call("REST", request, login(user)),
            it -> it.succeeded() && condition.test(it.json())));
  }

  static <T> T poll(Callable<T> read, Predicate<T> condition) {
    return Awaitility.await()
        .atMost(TIMEOUT)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(100))
        .until(read, condition);
  }

  /**
   * Reads all pages, each from another server, and records the last page with the entries of all.
   */
  RecordedResult pages(String path, String list, int limit) {
    ArrayNode entries = JsonNodeFactory.instance.arrayNode();
    String first = "GET " + path + (path.contains("?") ? "&" : "?") + "limit=" + limit;
    for (String request = first; ; ) {
      RecordedResult page = call("REST", request, login(user));
      assertThat(page.json().path(list).size()).as(request).isLessThanOrEqualTo(limit);
      page.json().path(list).forEach(entries::add);
      if (!page.json().hasNonNull("nextCursor")) {
        return record(
            new RecordedResult(
                "REST " + first,
                page.status(),
                ((ObjectNode) page.json()).set(list, entries).toString()));
      }
      request = first + "&cursor=" + URLEncoder.encode(page.text("/nextCursor"), UTF_8);
    }
  }

  /** Receives until the given number of messages has arrived, and records them as one response. */
  RecordedResult receive(String port, String group, String topic, int count) {
    ObjectNode all = JsonNodeFactory.instance.objectNode();
    String route = "POST groups/" + group + "/receive";
    poll(
        () -> {
          int max = count - all.path("messages").size();
          RecordedResult part =
              call(
                  port,
                  route
                      + " {'topic':'%s','max':%s,'waitMs':500,'leaseMs':3600000,'ordered':false}"
                          .formatted(topic, max),
                  login(user));
          assertThat(part.status()).as("%s", part).isEqualTo(200);
          part.json().forEachEntry((name, list) -> list.forEach(all.withArrayProperty(name)::add));
          return all.path("messages").size();
        },
        it -> it >= count);
    return record(new RecordedResult(port + " " + route, 200, all.toString())).unordered();
  }

  /** Records the data of the first server-sent events. */
  RecordedResult events(String port, String request, int count) {
    HttpResponse<Stream<String>> response =
        client
            .sendAsync(
                request(base(port), request, login(user)), HttpResponse.BodyHandlers.ofLines())
            .join();
    try (Stream<String> lines = response.body()) {
      String data =
          CompletableFuture.supplyAsync(
                  () ->
                      lines
                          .filter(it -> it.startsWith("data:"))
                          .limit(count)
                          .map(it -> it.substring("data:".length()))
                          .toList()
                          .toString(),
                  Thread::startVirtualThread)
              .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
              .join();
      return record(new RecordedResult(port + " " + request, response.statusCode(), data));
    }
  }

  RecordedResult mq(String command) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    StringWriter err = new StringWriter();
    Cli cli =
        new Cli(
            new CommandEnvironment(
                InputStream.nullInputStream(),
                out,
                Set.of(),
                Map.of("MQ_USER", ADMIN, "MQ_SECRET", ADMIN + "-secret")));
    int status =
        Cli.run(
            cli,
            new PrintWriter(out, true, UTF_8),
            new PrintWriter(err),
            Stream.concat(
                    Stream.of(command.split(" ", -1)),
                    Stream.of("--server", base("REST"), "--ca", certificate.toString()))
                .toArray(String[]::new));
    return record(
        new RecordedResult(
            "./mq " + command, status, status == 0 ? out.toString(UTF_8) : err.toString()));
  }

  RecordedResult record(RecordedResult result) {
    results.add(result);
    // Events of one millisecond on different shards have no order.
    long nowMs = System.currentTimeMillis();
    while (System.currentTimeMillis() == nowMs) {
      Thread.onSpinWait();
    }
    return result;
  }

  /** Sends a request to the port {@code REST} or {@code HTTP}, without recording the result. */
  RecordedResult call(String port, String request, String... headers) {
    HttpResponse<String> response = send(base(port), request, headers);
    return new RecordedResult(port + " " + request, response.statusCode(), response.body());
  }

  HttpResponse<String> send(String base, String request, String... headers) {
    return client
        .sendAsync(request(base, request, headers), HttpResponse.BodyHandlers.ofString())
        .join();
  }

  String base(String port) {
    RunningServer server = anyServer();
    return port.equals("REST")
        ? server.url().replace("http:", "https:")
        : "http://127.0.0.1:"
            + server
                .context()
                .getBean(NodeLifecycle.class)
                .require()
                .endpoints()
                .get("httpMessages")
                .getPort();
  }

  static String[] login(String user) {
    return new String[] {
      "Authorization",
      "Basic " + Base64.getEncoder().encodeToString((user + ":" + user + "-secret").getBytes(UTF_8))
    };
  }

  private static HttpRequest request(String base, String request, String... headers) {
    String[] parts = request.split(" ", 3);
    return HttpRequest.newBuilder(
            URI.create(base + (parts[1].startsWith("/") ? "" : "/api/v1/") + parts[1]))
        .timeout(TIMEOUT)
        .header("Content-Type", "application/json")
        .headers(headers)
        .method(
            parts[0],
            HttpRequest.BodyPublishers.ofString(
                parts.length < 3 ? "" : parts[2].replace('\'', '"')))
        .build();
  }
}
