package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.jobs.JobSupervisor;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.QueueId;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A server with authentication for the tests of SQL jobs, which users operate through the command
 * line.
 */
record SqlTestServer(RunningServer server) implements AutoCloseable {
  static final String ADMIN = "admin";
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  static SqlTestServer start(Path folder, String... settings) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--escrowmq.security.enabled=true",
                "--escrowmq.security.admin-user=admin",
                "--escrowmq.security.admin-secret=admin-secret",
                "--escrowmq.topics.auto-create=true",
                "--escrowmq.topics.default-queues=1",
                "--escrowmq.jobs.java-options=-XX:TieredStopAtLevel=1"));
    for (String setting : settings) {
      all.removeIf(it -> it.startsWith(setting.split("=", 2)[0] + "="));
      all.add(setting);
    }
    return new SqlTestServer(
        RunningServer.start(folder.resolve("data"), all.toArray(String[]::new)));
  }

  /** Runs a command, and returns its exit status followed by its output. */
  String mq(String user, String command, String... more) {
    List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
    arguments.addAll(List.of(more));
    arguments.addAll(List.of("--server", server.url()));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    PrintWriter writer = new PrintWriter(out, true, UTF_8);
    int status =
        Cli.run(
            new Cli(
                new CommandEnvironment(
                    InputStream.nullInputStream(),
                    out,
                    Set.of(),
                    Map.of("MQ_USER", user, "MQ_SECRET", user + "-secret"))),
            writer,
            writer,
            arguments.toArray(String[]::new));
    writer.flush();
    return status + " " + out.toString(UTF_8);
  }

  /** Runs a command that must succeed as the administrator. */
  String admin(String command, String... more) {
    String output = mq(ADMIN, command, more);
    assertThat(output).startsWith("0 ");
    return output;
  }

  EscrowClient connect() {
    return EscrowClient.at("127.0.0.1:" + server.node().endpoints().get("nameServer").getPort())
        .user(ADMIN, "admin-secret")
        .timeout(TIMEOUT)
        .start();
  }

  void addUser(String name) {
    server
        .node()
        .broker()
        .authority()
        .users()
        .create(
            new User(name, new Secret(name + "-secret"), User.Type.NORMAL, User.Status.ENABLED));
  }

  /** Sends JSON in which single quotes stand for double quotes. */
  void send(String topic, String... bodies) {
    server.node().broker().topics().createOrUpdate(TopicConfig.of(topic, 1));
    for (String body : bodies) {
      admin("message send " + topic, body.replace('\'', '"'));
    }
  }

  List<String> bodies(String topic) {
    BrokerServices broker = server.node().broker();
    return broker.topics().configured(topic).stream()
        .flatMap(_ -> broker.offsets().look(new QueueId(topic, 0), 0, 100).stream())
        .map(it -> UTF_8.decode(it.body()).toString().replace('"', '\''))
        .toList();
  }

  String get(String path) throws IOException, InterruptedException {
    return request("GET", path, "");
  }

  String request(String method, String path, String json) throws IOException, InterruptedException {
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(
              HttpRequest.newBuilder(URI.create(server.url() + path))
                  .method(method, HttpRequest.BodyPublishers.ofString(json))
                  .header("Content-Type", "application/json")
                  .header(
                      "Authorization",
                      "Basic "
                          + Base64.getEncoder()
                              .encodeToString("admin:admin-secret".getBytes(UTF_8)))
                  .build(),
              HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  long workerExits() {
    return server.context().getBean(JobSupervisor.class).workerExits();
  }

  void awaitBodies(String topic, String... bodies) {
    eventually(() -> assertThat(bodies(topic)).containsExactly(bodies));
  }

  void awaitJob(String job, String... texts) {
    eventually(() -> assertThat(get("/api/v1/jobs/" + job)).contains(texts));
  }

  static void eventually(org.awaitility.core.ThrowingRunnable assertion) {
    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(250)).untilAsserted(assertion);
  }

  /** Returns the workers and planners of the servers in this JVM. */
  static List<ProcessHandle> childProcesses() {
    return ProcessHandle.current()
        .children()
        .filter(it -> it.info().commandLine().orElse("").contains("job-worker.jar"))
        .toList();
  }

  @Override
  public void close() {
    server.close();
  }
}
