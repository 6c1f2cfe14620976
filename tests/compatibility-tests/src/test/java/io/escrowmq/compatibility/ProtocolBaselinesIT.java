package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Sends the documented requests of HTTP, MQTT and CoAP to a server, and compares its responses with
 * those of the released servers. Additional fields and properties pass.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ProtocolBaselinesIT {
  /** Adds new lines to the baselines, and never removes a line. */
  private static final String ADD = "escrowmq.promises.add";

  private static final Path BASELINES = Path.of("src", "test", "resources", "protocols");

  /** Released servers refused these requests, and later servers grant them. */
  private static final List<String> GRANTED_SINCE =
      List.of(
          "3.1.1 share all topics -> packet type 9, codes [128]",
          "5.0 share all topics -> packet type 9, codes [143]");

  private ServerProcess server;

  @BeforeAll
  void startServer() {
    server =
        ServerProcess.start(
            ServerProcess.newFolder("protocols"),
            "--escrowmq.http.port=0",
            "--escrowmq.mqtt.port=0",
            "--escrowmq.coap.enabled=true",
            "--escrowmq.coap.port=0");
    for (String topic :
        List.of("orders", "events", "sdk", "typed", "plant", "work", "valves", "jobs")) {
      server.request("PUT", "/api/v1/topics/" + topic, "{\"queues\":1}");
    }
  }

  @AfterAll
  void stopServer() {
    try (ServerProcess running = server) {
      running.stop();
    }
  }

  @Test
  void httpPort() throws Exception {
    check("http", HttpTranscript.record(server.endpoint("httpMessages")));
  }

  @Test
  void mqtt() throws Exception {
    check("mqtt", MqttTranscript.record(Endpoints.address(server, "mqtt")));
  }

  @Test
  void coap() throws Exception {
    check("coap", CoapTranscript.record(server.endpoint("coap")));
  }

  private static void check(String protocol, List<String> transcript) throws IOException {
    Path file = BASELINES.resolve(protocol + ".txt");
    Collection<String> promised = new LinkedHashSet<>(Files.readAllLines(file));
    if (Boolean.getBoolean(ADD)) {
      promised.addAll(transcript);
      Files.write(file, promised);
    }
    assertThat(transcript)
        .as(
            "released clients depend on the responses in %s; see docs/reference/compatibility.md",
            file)
        .containsAll(promised.stream().filter(it -> !GRANTED_SINCE.contains(it)).toList());
  }
}
