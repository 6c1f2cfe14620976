package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Mosquitto's clients and MQTT.js, where they are installed: every version, QoS and kind of
 * session.
 */
final class ProgramsIT extends WithServer {

  private static final Path SCRIPT = Path.of("src", "test", "node", "client.js").toAbsolutePath();

  /**
   * Skips the test if a program is missing, and prints a line that {@code ./mq test} shows in its
   * summary.
   */
  private static void leaveOutUnless(boolean there, String what, String needs) {
    if (!there) {
      System.out.println("left out: ProgramsIT (" + what + ") needs " + needs);
      Assumptions.abort("needs " + needs);
    }
  }

  private Process run(String line) throws IOException {
    Process process = new ProcessBuilder(line.split(" ", -1)).redirectErrorStream(true).start();
    server.closing(process::destroyForcibly);
    return process;
  }

  private static List<String> said(Process process) throws InterruptedException {
    List<String> lines = process.inputReader().lines().toList();
    assertThat(process.waitFor()).as("exit code after %s", lines).isZero();
    return lines;
  }

  private static void requireMosquitto() {
    leaveOutUnless(
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(it -> Files.exists(Path.of(it, "mosquitto_sub"))),
        "Mosquitto's clients",
        "mosquitto-clients");
  }

  @Test
  void aServiceAnswersMosquittoRr() throws Exception {
    requireMosquitto();
    Process asking =
        run(
            "mosquitto_rr -h 127.0.0.1 -p %s -V 5 -t prices/ask -e replies/7 -m tariff -W 60 -D publish correlation-data r-1 -F %%D,%%p"
                .formatted(server.address().getPort()));
    await().until(() -> !server.stored("prices").isEmpty());

    Map<String, String> request = PlainMessage.of(server.stored("prices").getFirst()).properties();
    server.send(
        PlainMessage.of(request.get("mq-reply-topic"), "0.31".getBytes(UTF_8))
            .withTag(request.get("mq-reply-tag"))
            .withProperties(Map.of("mq-correlation-data", request.get("mq-correlation-data"))));

    assertThat(said(asking)).containsExactly("r-1,0.31");
  }

  @Test
  void mosquitto() throws Exception {
    requireMosquitto();
    for (String version : List.of("311", "5")) {
      for (int qos = 0; qos <= 2; qos++) {
        mosquitto(version, qos, false);
        mosquitto(version, qos, true);
      }
    }
  }

  private void mosquitto(String version, int qos, boolean durable) throws Exception {
    String name = "mosquitto" + version + qos + durable;
    String common =
        " -h 127.0.0.1 -p %s -V %s -q %s".formatted(server.address().getPort(), version, qos);
    String subscribe =
        "mosquitto_sub"
            + common
            + " -i "
            + name
            + " -t "
            + name
            + "/+ -W 60 -F %t,%p,%q"
            + (durable ? " -c" : "");
    String publish = "mosquitto_pub" + common + " -t " + name + "/temp -m 21.5";
    Process subscriber;
    if (durable && qos > 0) {
      said(run(subscribe + " -E"));
      said(run(publish));
      subscriber = run(subscribe + " -C 1");
    } else {
      subscriber = run(subscribe + " -C 1");
      await()
          .until(
              () -> server.desk().find("", name).filter(it -> !it.filters().isEmpty()).isPresent());
      said(run(publish));
    }
    assertThat(said(subscriber)).containsExactly(name + "/temp,21.5," + qos);
  }

  @Test
  void mqttJs() throws Exception {
    leaveOutUnless(
        Files.exists(SCRIPT.resolveSibling("node_modules").resolve(".package-lock.json")),
        "MQTT.js",
        "npm, and npm ci in protocols/protocol-mqtt/src/test/node");
    Process node =
        new ProcessBuilder("node", SCRIPT.toString(), "" + server.address().getPort())
            .redirectErrorStream(true)
            .start();
    server.closing(node::destroyForcibly);

    assertThat(said(node))
        .hasSize(24)
        .doesNotHaveDuplicates()
        .allMatch(line -> line.matches("js-\\w+-\\d-(\\d)-\\w+/temp 21.5 \\1"));
  }
}
