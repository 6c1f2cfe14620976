package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/**
 * A server with the arguments, environment and settings of a rendered pod. A folder replaces {@code
 * /etc/escrowmq}, and its file {@code hosts} replaces the cluster's DNS.
 */
final class ChartPod implements AutoCloseable {

  static final String SECRET = "chart-secret";

  /** With the line break that {@code kubectl create secret --from-file} keeps. */
  static final String SECRET_FILE = SECRET + "\n";

  private final Map<String, String> environment = new HashMap<>();
  private final String name;
  private final String settings;
  private final JsonNode container;
  private final Path folder;
  private final Path log;
  private final Process process;

  ChartPod(String name, JsonNode container, String settings, Path folder) throws IOException {
    this.name = name;
    this.settings = settings;
    this.container = container;
    this.folder = folder;
    this.log = folder.resolve(name + ".log");
    Path file = Files.writeString(folder.resolve(name + ".yaml"), local(settings));
    for (JsonNode variable : container.path("env")) {
      String value =
          variable
              .path("value")
              .asString(variable.at("/valueFrom").has("fieldRef") ? name : SECRET_FILE);
      environment.put(
          variable.path("name").asString(),
          value
              .replace("$(POD_NAME)", name)
              .replace("/var/lib/escrowmq", folder.resolve(name).toString()));
    }
    List<String> command = java();
    command.addAll(List.of("-Xmx256m", "-XX:TieredStopAtLevel=1", "-jar", jar()));
    container
        .path("args")
        .forEach(argument ->
            command.add(
                argument
                    .asString()
                    .replace("/etc/escrowmq/settings/escrowmq.yaml", file.toString())));
    ProcessBuilder builder =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
    builder.environment().putAll(environment);
    this.process = builder.start();
  }

  JsonNode container() {
    return container;
  }

  /** Whether the server has printed its ready line. Fails if the server has ended. */
  boolean hasStarted() throws IOException {
    String printed = Files.readString(log);
    assertThat(process.isAlive()).as(printed).isTrue();
    return printed.contains("EscrowMQ ready");
  }

  /** Stops the server, and starts another one that lacks a setting. */
  ChartPod restartWithout(String setting) throws IOException {
    close();
    return new ChartPod(name, container, settings.replace(setting, "# " + setting), folder);
  }

  /** Returns the server's output if the server has ended, and otherwise an empty text. */
  String lastOutput() throws IOException {
    return process.isAlive() ? "" : Files.readString(log);
  }

  /** Runs the preStop hook. */
  Commands.Run preStop() throws IOException, InterruptedException {
    List<String> command = java();
    container
        .at("/lifecycle/preStop/exec/command")
        .valueStream()
        .skip(1)
        .forEach(
            word -> command.add(word.asString().replace("/opt/escrowmq/lib/mq-server.jar", jar())));
    return Commands.run(environment, command.toArray(String[]::new));
  }

  private List<String> java() {
    return new ArrayList<>(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-Djdk.net.hosts.file=" + folder.resolve("hosts")));
  }

  private String local(String text) {
    return text.replace("/etc/escrowmq", folder.toString());
  }

  private static String jar() {
    return Commands.tree().resolve("mq-server/target/mq-server.jar").toString();
  }

  @Override
  public void close() {
    process.destroy();
    process.onExit().join();
  }
}
