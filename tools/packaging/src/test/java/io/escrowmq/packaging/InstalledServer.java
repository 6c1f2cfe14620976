package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** A server that the command of an installation runs, on free ports. */
final class InstalledServer implements AutoCloseable {

  private static final JsonMapper JSON = new JsonMapper();
  private static final Pattern HTTP = Pattern.compile(" http=(\\S+)");

  private final HttpClient client = HttpClient.newHttpClient();
  private final Process process;
  private final String ready;

  private InstalledServer(Process process, String ready) {
    this.process = process;
    this.ready = ready;
  }

  /** Starts it and waits until it accepts messages. */
  static InstalledServer start(Path mq, String... options) throws IOException {
    List<String> command = new ArrayList<>(List.of(mq.toString(), "server"));
    for (String port : List.of("remoting.port", "remoting.name-server-port", "server.port")) {
      command.addAll(List.of("--set", port + "=0"));
    }
    command.addAll(List.of(options));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(Commands.java());
    builder.environment().put("MQ_HEAP", "256m");
    builder.environment().put("MQ_FAST_START", "no");
    builder.environment().put("MQ_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC");
    Process process = builder.start();
    StringBuilder printed = new StringBuilder();
    BufferedReader output = process.inputReader(StandardCharsets.UTF_8);
    for (String line = output.readLine(); line != null; line = output.readLine()) {
      printed.append(line).append('\n');
      if (line.startsWith("EscrowMQ ready")) {
        return new InstalledServer(process, line);
      }
    }
    throw new AssertionError("the server ended: " + printed);
  }

  /** Returns the server's ready line. */
  String ready() {
    return ready;
  }

  /** Sends a message and returns when it is stored. */
  void send(String topic, String key, String body) throws IOException, InterruptedException {
    post("/topics", "{\"name\":\"" + topic + "\"}");
    String id =
        post("/transactions", "{\"group\":\"g\",\"key\":\"" + key + "\"}").path("id").asString();
    ObjectNode message = JSON.createObjectNode();
    message.put("group", "g").put("sequence", 0).put("topic", topic).put("keys", key);
    message.put("body", body);
    post("/transactions/" + id + "/messages", message.toString());
    post("/transactions/" + id + "/commit", "{\"group\":\"g\",\"messages\":[0]}");
  }

  /** The messages of a topic that have a key. */
  JsonNode messages(String topic, String key) throws IOException, InterruptedException {
    return answer(
        HttpRequest.newBuilder(api("/messages?topic=" + topic + "&key=" + key)).GET().build());
  }

  /** Returns the names of the server's Prometheus metrics. */
  Set<String> metrics() throws IOException, InterruptedException {
    HttpRequest request = HttpRequest.newBuilder(url("/actuator/prometheus")).GET().build();
    return client
        .send(request, BodyHandlers.ofLines())
        .body()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.replaceFirst("[{ ].*", ""))
        .collect(Collectors.toSet());
  }

  private JsonNode post(String path, String body) throws IOException, InterruptedException {
    return answer(
        HttpRequest.newBuilder(api(path))
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body))
            .build());
  }

  private JsonNode answer(HttpRequest request) throws IOException, InterruptedException {
    HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
    assertThat(response.statusCode()).as(request + ": " + response.body()).isBetween(200, 299);
    return JSON.readTree(response.body());
  }

  private URI api(String path) {
    return url("/api/v1" + path);
  }

  private URI url(String path) {
    Matcher address = HTTP.matcher(ready);
    assertThat(address.find()).as(ready).isTrue();
    return URI.create("http://" + address.group(1) + path);
  }

  /** Stops it as an operator would. */
  @Override
  public void close() {
    client.close();
    process.toHandle().destroy();
    assertThat(process.onExit().join().exitValue()).as("ended by SIGTERM").isEqualTo(143);
  }
}
