package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.Device;
import io.escrowmq.dev.mqtt.Frame;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.server.process.ServerProcess;
import java.util.Properties;

/** A persistent MQTT session with one delivered and one waiting message, and a retained message. */
record StoredDevices(ServerProcess server, Door door) implements StoredFeature {
  private static final int CONTENT_TYPE = 0x03;

  @Override
  public String name() {
    return "devices";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    door.createTopic("plant");
    door.createTopic("valves");
    try (Device meter = connect(Greeting.of("meter"));
        Device panel = connect(Greeting.of("panel").durable())) {
      meter.welcome();
      panel.welcome();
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
    try (Device panel = connect(Greeting.of("panel").durable())) {
      assertThat(panel.welcome().resumed()).as("the session is present").isTrue();
      Frame waiting = panel.take();
      assertThat(waiting.path()).isEqualTo("plant/7/temp");
      assertThat(waiting.text()).isEqualTo("waiting");

      assertThat(panel.subscribe("valves/#", 1).codes()).containsExactly(1);
      Frame retained = panel.take();
      assertThat(retained.retain()).isTrue();
      assertThat(retained.path()).isEqualTo("valves/7");
      assertThat(retained.text()).isEqualTo("open");
      assertThat(retained.property(CONTENT_TYPE)).containsExactly("text/plain");
      panel.disconnect();
    }
  }

  private Device connect(Greeting greeting) {
    return Device.greeting(
        Endpoints.address(server, "mqtt"), greeting.as(Engine.USER, Engine.SECRET));
  }
}
