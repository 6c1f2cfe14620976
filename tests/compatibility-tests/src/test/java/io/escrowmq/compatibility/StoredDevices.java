package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.server.process.ServerProcess;
import java.util.Properties;

/** A persistent MQTT session with one delivered and one waiting message, and a retained message. */
record StoredDevices(ServerProcess server, ServerClients clients) implements StoredFeature {
  private static final int CONTENT_TYPE = 0x03;

  @Override
  public String name() {
    return "devices";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    clients.createTopic("plant");
    clients.createTopic("valves");
    try (MqttTestClient meter = connect(ConnectBuilder.of("meter"));
        MqttTestClient panel = connect(ConnectBuilder.of("panel").durable())) {
      meter.expectAccepted();
      panel.expectAccepted();
      assertThat(panel.subscribe("plant/+/temp", 1).codes()).containsExactly(1);
      assertThat(meter.publish("plant/7/temp", "delivered").code()).isZero();
      assertThat(panel.take().text()).isEqualTo("delivered");
      panel.disconnect();
      assertThat(meter.publish("plant/7/temp", "waiting").code()).isZero();
      assertThat(meter.retain("valves/7", "open", CONTENT_TYPE, "text/plain").code()).isZero();
      meter.disconnect();
    }
  }

  @Override
  public void verify(Properties remembered) {
    try (MqttTestClient panel = connect(ConnectBuilder.of("panel").durable())) {
      assertThat(panel.expectAccepted().sessionPresent()).as("the session is present").isTrue();
      ServerPacket waiting = panel.take();
      assertThat(waiting.path()).isEqualTo("plant/7/temp");
      assertThat(waiting.text()).isEqualTo("waiting");

      assertThat(panel.subscribe("valves/#", 1).codes()).containsExactly(1);
      ServerPacket retained = panel.take();
      assertThat(retained.retain()).isTrue();
      assertThat(retained.path()).isEqualTo("valves/7");
      assertThat(retained.text()).isEqualTo("open");
      assertThat(retained.property(CONTENT_TYPE)).containsExactly("text/plain");
      panel.disconnect();
    }
  }

  private MqttTestClient connect(ConnectBuilder connectBuilder) {
    return MqttTestClient.connect(
        Endpoints.address(server, "mqtt"), connectBuilder.as(Engine.USER, Engine.SECRET));
  }
}
