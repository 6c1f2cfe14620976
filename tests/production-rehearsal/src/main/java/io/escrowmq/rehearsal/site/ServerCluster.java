package io.escrowmq.rehearsal.site;

import static io.escrowmq.rehearsal.site.Checks.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The EscrowMQ servers, and their state as the REST API reports it. */
public final class ServerCluster {
  private static final JsonMapper JSON = new JsonMapper();

  private final List<Machine> machines;
  private final HttpClient http;
  private final int restPort;
  private final SecretStore secrets;
  private boolean hasSecondDatabase;

  ServerCluster(List<Machine> machines, SSLContext tls, int restPort, SecretStore secrets) {
    this.machines = machines;
    this.http = HttpClient.newBuilder().sslContext(tls).proxy(HttpClient.Builder.NO_PROXY).build();
    this.restPort = restPort;
    this.secrets = secrets;
  }

  /** Lays out an installation on a machine. */
  void installPrograms(Machine machine, Path tree) throws IOException {
    machine.prepareService("escrowmq", "/var/run/escrowmq/server.pid");
    installVersion(machine, tree);
    machine.setVariable("SERVER", machine.address());
    Files.createSymbolicLink(machine.path("conf"), machine.path("/etc/escrowmq"));
    machine.installResource("systemctl", "systemctl");
    machine.setVariable("MQ_JAVA_HOME", System.getProperty("java.home"));
    // Seven JVMs share this computer.
    machine.setVariable("MQ_FAST_START", "no");
    machine.setVariable("MQ_HEAP", "384m");
  }

  /** Installs the scripts and the jar of a built source tree, in place of a package. */
  public void installVersion(Machine machine, Path tree) throws IOException {
    Path dist = tree.resolve("tools/packaging/src/main/dist");
    machine.installProgram("mq", Files.readString(dist.resolve("bin/mq")));
    machine.write("lib/mq.sh", Files.readString(dist.resolve("lib/mq.sh")));
    Files.deleteIfExists(machine.path("lib/mq-server.jar"));
    Files.createSymbolicLink(
        machine.path("lib/mq-server.jar"), tree.resolve(ReleaseBuild.SERVER_JAR));
    // An installation prepares its own class cache. The machines share the tree's cache instead.
    Path treeCache = tree.resolve(ReleaseBuild.SERVER_JAR).resolveSibling("mq-server.aot");
    Path cache = machine.path("lib/mq-server.aot");
    Files.deleteIfExists(cache);
    String options = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC";
    if (Files.exists(treeCache)) {
      Files.createSymbolicLink(cache, treeCache);
      options += " -Xlog:aot=off -XX:AOTCache=" + cache;
    }
    machine.setVariable("MQ_JAVA_OPTS", options);
  }

  /** Installs the certificate, the settings and the secrets, in place of any earlier ones. */
  void configure(Machine machine, CertificateAuthority authority) throws Exception {
    authority.issue(machine, "/etc/escrowmq");
    Files.deleteIfExists(machine.path("/etc/escrowmq/escrowmq.yaml"));
    machine.follow("server-settings");
    machine.follow("store-secrets");
    if (hasSecondDatabase) {
      configureSecondDatabase(machine);
    }
  }

  /** Gives these servers, and all that are configured later, the second database's settings. */
  public void configureSecondDatabase() throws Exception {
    hasSecondDatabase = true;
    for (Machine machine : machines) {
      configureSecondDatabase(machine);
    }
  }

  private static void configureSecondDatabase(Machine machine) throws Exception {
    machine.follow("second-database-settings");
    machine.follow("store-second-password");
  }

  boolean hasSecondDatabase() {
    return hasSecondDatabase;
  }

  /** Configures and starts all servers, and waits until they serve the shards. */
  public void start(CertificateAuthority authority) throws Exception {
    for (Machine machine : machines) {
      configure(machine, authority);
      machine.run("mq config check");
      machine.follow("start-server");
    }
    awaitServedBy(machines);
  }

  public List<Machine> machines() {
    return machines;
  }

  public List<Machine> without(Machine absent) {
    return machines.stream().filter(machine -> !machine.equals(absent)).toList();
  }

  /** Returns {@code mq1}, on which the operator works. */
  public Machine first() {
    return machines.getFirst();
  }

  /** Waits until the given servers are healthy and serve all shards, each at least one. */
  public void awaitServedBy(List<Machine> servers) throws Exception {
    Set<String> expected = servers.stream().map(Machine::address).collect(Collectors.toSet());
    await(
        servers.stream().map(Machine::name).collect(Collectors.joining(", "))
            + " are healthy and serve all shards",
        () -> {
          for (Machine server : servers) {
            JsonNode status = get(server, "cluster/status");
            Set<String> owners =
                brokerAddresses(status).stream()
                    .map(address -> address.replaceFirst(":.*", ""))
                    .collect(Collectors.toSet());
            if (!status.required("well").asBoolean() || !owners.equals(expected)) {
              return false;
            }
          }
          return true;
        });
  }

  public List<JsonNode> urgentFindings() throws IOException, InterruptedException {
    return get(first(), "overview")
        .required("findings")
        .valueStream()
        .filter(finding -> finding.required("severity").asString().equals("ACT"))
        .toList();
  }

  public void requireNoUrgentFinding() throws IOException, InterruptedException {
    List<String> urgent =
        urgentFindings().stream().map(finding -> finding.required("text").asString()).toList();
    Checks.require("no finding is urgent " + urgent, urgent.isEmpty());
  }

  /** Returns the host and port of each shard's broker. */
  public List<String> brokerAddresses() throws IOException, InterruptedException {
    return brokerAddresses(get(first(), "cluster/status"));
  }

  private static List<String> brokerAddresses(JsonNode status) {
    return status
        .required("shards")
        .valueStream()
        .map(shard -> shard.required("address").asString())
        .toList();
  }

  /** Reads a resource below {@code /api/v1} as the administrator. */
  public JsonNode get(Machine server, String resource) throws IOException, InterruptedException {
    return bodyOf(getAs("admin", secrets.value("ADMIN_SECRET"), server, resource), server);
  }

  /** Pauses or resumes a group, faster than a command could start under load. */
  public void setPaused(String group, boolean paused) throws IOException, InterruptedException {
    HttpRequest request =
        request("admin", secrets.value("ADMIN_SECRET"), first(), "groups/" + group + "/paused")
            .header("Content-Type", "application/json")
            .PUT(HttpRequest.BodyPublishers.ofString("{\"paused\":" + paused + "}"))
            .build();
    JsonNode _ = bodyOf(http.send(request, HttpResponse.BodyHandlers.ofString()), first());
  }

  private static JsonNode bodyOf(HttpResponse<String> response, Machine server) throws IOException {
    if (response.statusCode() != 200) {
      throw new IOException(
          server.name() + " responded with " + response.statusCode() + ": " + response.body());
    }
    return JSON.readTree(response.body());
  }

  /** Requests a resource below {@code /api/v1} as any user. */
  public HttpResponse<String> getAs(String user, String secret, Machine server, String resource)
      throws IOException, InterruptedException {
    return http.send(
        request(user, secret, server, resource).build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String user, String secret, Machine server, String resource)
      throws IOException, InterruptedException {
    if (server.service().isEmpty()) {
      throw new RehearsalFailure(
          server.name() + " has exited:\n" + server.run("tail -n 30 var/log/escrowmq/server.log"));
    }
    byte[] login = (user + ":" + secret).getBytes(UTF_8);
    return HttpRequest.newBuilder(
            URI.create("https://%s:%s/api/v1/%s".formatted(server.address(), restPort, resource)))
        .header("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
        .timeout(Duration.ofSeconds(30));
  }
}
