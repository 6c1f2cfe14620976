package io.escrowmq.compatibility;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * Uses the MQTT features of {@code docs/reference/devices.md}, and records the server's packets as
 * text.
 */
final class MqttTranscript {
  private static final int MQTT_3_1_1 = 4;
  private static final int MQTT_5 = 5;
  private static final int CONTENT_TYPE = 0x03;
  private static final int REASON_STRING = 0x1F;
  private static final int USER_PROPERTY = 0x26;

  private final InetSocketAddress server;
  private final int level;
  private final List<String> lines = new ArrayList<>();

  private MqttTranscript(InetSocketAddress server, int level) {
    this.server = server;
    this.level = level;
  }

  static List<String> record(InetSocketAddress server) {
    List<String> lines = new ArrayList<>();
    for (int level : List.of(MQTT_3_1_1, MQTT_5)) {
      MqttTranscript transcript = new MqttTranscript(server, level);
      transcript.publishAndSubscribe();
      transcript.resumeSession();
      transcript.will();
      transcript.sharedSubscription();
      lines.addAll(transcript.lines);
    }
    return lines;
  }

  private void publishAndSubscribe() {
    try (MqttTestClient meter = connect("connect", greeting("meter"));
        MqttTestClient panel = connect("connect", greeting("panel"))) {
      add("publish retained", meter.retain(path("kept"), "on"));
      add("subscribe", panel.subscribe(path("#"), 2));
      add("receive retained", panel.take());
      add(
          "publish with QoS 1",
          meter.publish(
              path("temp"), "21.5", CONTENT_TYPE, "text/plain", USER_PROPERTY, "unit", "C"));
      add("receive with QoS 1", panel.take());
      meter.publishQos2(path("temp"), "22");
      add("receive with QoS 2", panel.take());
      meter.send(meter.message(0, 0, path("temp"), "23"));
      add("receive with QoS 0", panel.take());
      add("unsubscribe", panel.unsubscribe(path("#")));
      add("share all topics", panel.subscribe("$share/billing/#", 1));
    }
  }

  private void resumeSession() {
    try (MqttTestClient first =
        connect("connect to a new session", greeting("lasting").durable())) {
      first.subscribe(path("session"), 1);
      first.disconnect();
    }
    try (MqttTestClient meter = connect("connect", greeting("meter"))) {
      meter.publish(path("session"), "meanwhile");
    }
    try (MqttTestClient second = connect("resume the session", greeting("lasting").durable())) {
      add("receive in the resumed session", second.take());
    }
  }

  private void will() {
    try (MqttTestClient panel = connect("connect", greeting("panel"));
        MqttTestClient meter =
            connect("connect", greeting("meter").will(path("will"), "gone", false))) {
      panel.subscribe(path("will"), 1);
      meter.closeWithoutDisconnect();
      add("receive the will", panel.take());
    }
  }

  private void sharedSubscription() {
    try (MqttTestClient worker = connect("connect", greeting("worker"))) {
      add("share", worker.subscribe("$share/workers/work/" + level, 2));
      worker.publish("work/" + level, "job");
      add("receive as a group member", worker.take());
    }
  }

  private ConnectBuilder greeting(String name) {
    return new ConnectBuilder(level, name + "-" + level);
  }

  private String path(String lastLevel) {
    return "plant/" + level + "/" + lastLevel;
  }

  private MqttTestClient connect(String step, ConnectBuilder connectBuilder) {
    MqttTestClient mqttTestClient = MqttTestClient.connect(server, connectBuilder);
    add(step, mqttTestClient.expectAccepted());
    return mqttTestClient;
  }

  private void add(String step, ServerPacket packet) {
    String prefix = (level == MQTT_5 ? "5.0 " : "3.1.1 ") + step;
    lines.add(prefix + " -> " + describe(packet));
    for (int property : packet.properties()) {
      if (property != REASON_STRING) {
        for (Object value : packet.property(property)) {
          lines.add("%s property 0x%02X: %s".formatted(prefix, property, value));
        }
      }
    }
  }

  private static String describe(ServerPacket packet) {
    return switch (packet.type()) {
      case ServerPacket.PUBLISH ->
          "%s '%s', QoS %d, retain %b"
              .formatted(packet.path(), packet.text(), packet.qos(), packet.retain());
      case ServerPacket.CONNACK ->
          "code " + packet.code() + ", session present " + packet.sessionPresent();
      default -> "packet type " + packet.type() + ", codes " + packet.codes();
    };
  }
}
