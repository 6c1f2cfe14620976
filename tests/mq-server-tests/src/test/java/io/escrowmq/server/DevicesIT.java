package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.Cli;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the routes, commands, findings and metrics with which operators manage devices. */
@Tag("campaign")
final class DevicesIT {

  static String mq(RunningServer server, String... words) {
    StringWriter out = new StringWriter();
    List<String> all = new ArrayList<>(List.of(words));
    all.addAll(2, List.of("--server", server.url()));
    int code =
        Cli.run(new Cli(), new PrintWriter(out), new PrintWriter(out), all.toArray(String[]::new));
    return code + "\n" + out;
  }

  private static MqttTestClient connect(RunningServer server, ConnectBuilder connectBuilder) {
    MqttTestClient mqttTestClient =
        MqttTestClient.connect(server.node().endpoints().get("mqtt"), connectBuilder);
    mqttTestClient.expectAccepted();
    return mqttTestClient;
  }

  @Test
  void aSessionIsShownWithWhatWaitsForItAndCanBeEnded(@TempDir Path directory) throws Exception {
    try (RunningServer server =
            RunningServer.start(
                directory,
                "--escrowmq.coap.enabled=true",
                "--escrowmq.coap.port=0",
                "--escrowmq.retained.max-messages=5");
        MqttTestClient away = connect(server, ConnectBuilder.of("hall/7").durable());
        MqttTestClient sender = connect(server, ConnectBuilder.of("sender"))) {
      away.subscribe("valves/7", 1);
      away.disconnect();
      sender.publish("valves/7", "shut");

      JsonNode listed = server.json("/api/v1/devices?connected=false").path("devices");
      assertThat(listed).hasSize(1);
      assertThat(listed.path(0).toString())
          .contains(
              "\"clientId\":\"hall/7\"", "\"behind\":1", "{\"filter\":\"valves/7\",\"qos\":1}");
      assertThat(mq(server, "device", "list"))
          .startsWith("0")
          .containsPattern("hall/7 +- +away")
          .containsPattern("sender +- +connected");
      assertThat(mq(server, "device", "show", "hall/7"))
          .containsPattern("lag +1")
          .containsPattern("valves/7 +1");
      assertThat(server.get("/api/v1/devices?limit=0").statusCode()).isEqualTo(400);
      assertThat(server.get("/api/v1/devices?cursor=x").statusCode()).isEqualTo(400);

      assertThat(mq(server, "device", "end", "--preview", "hall/7"))
          .contains("would end", "up to 1 pending messages");
      String session = "/api/v1/devices/session?clientId=hall/7";
      assertThat(server.request("DELETE", session, "").body()).contains("CONFIRMATION_REQUIRED");
      assertThat(server.request("DELETE", session + "&expected=0", "").body())
          .contains("would lose 1 pending messages");
      assertThat(mq(server, "device", "end", "--yes", "--reason=scrapped", "hall/7"))
          .startsWith("0");
      assertThat(mq(server, "device", "show", "hall/7"))
          .doesNotStartWith("0")
          .contains("There is no session hall/7");
      assertThat(server.get("/api/v1/audit?action=device.end").body())
          .contains("hall/7", "scrapped");

      for (int i = 0; i < 3; i++) {
        try (MqttTestClient _ = connect(server, ConnectBuilder.of("Bob's"));
            MqttTestClient _ = connect(server, ConnectBuilder.of("Bob's"))) {
          sender.ping();
        }
      }
      assertThat(server.get("/api/v1/overview").body())
          .contains("ID_SHARED", "device show 'Bob'\\\\''s'");
      String metrics = server.get("/actuator/prometheus").body();
      assertThat(metrics).contains("escrowmq_mqtt_messages_stored_total 1.0");
      assertThat(metrics.lines().filter(line -> line.matches("# TYPE escrowmq_(mqtt|coap)_.*")))
          .hasSizeGreaterThan(20)
          .allMatch(line -> metrics.contains("# HELP " + line.split(" ", -1)[2] + " "));
      retainedMessagesAreListedAndDeleted(server, sender);
    }
  }

  private static void retainedMessagesAreListedAndDeleted(
      RunningServer server, MqttTestClient sender) throws Exception {
    List.of("a/state", "b/state", "b/config", "c/state")
        .forEach(it -> sender.retain("home/" + it, "on"));

    assertThat(server.get("/api/v1/overview").body())
        .contains("DEVICE_LIMIT_NEAR", "80 % of escrowmq.retained.max-messages");
    assertThat(mq(server, "device", "list-retained", "--limit=2", "home/+/state"))
        .containsPattern("home/b/state +- +2")
        .contains("There are more")
        .doesNotContain("config");
    assertThat(mq(server, "device", "delete-retained", "--preview", "home/b/#"))
        .contains("would delete 2 retained messages");
    assertThat(mq(server, "device", "delete-retained", "--yes", "--reason=sold", "home/b/#"))
        .contains("deleted 2 retained messages");
    assertThat(mq(server, "device", "list-retained"))
        .contains("home/a/state", "home/c/state")
        .doesNotContain("home/b");
    assertThat(server.get("/api/v1/audit?action=retained.delete").body())
        .contains("home/b/#", "sold");
    assertThat(server.get("/api/v1/devices/retained?filter=a%23").statusCode()).isEqualTo(400);
    assertThat(mq(server, "message", "browse", "spBv1.0")).contains("spBv1%2E0");
  }
}
