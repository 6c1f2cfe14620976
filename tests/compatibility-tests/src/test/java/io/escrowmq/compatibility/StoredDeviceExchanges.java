package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.server.process.ServerProcess;
import java.util.List;
import java.util.Properties;

/**
 * An MQTT client that is connected when the server stops, with a will, an unreleased QoS 2 message,
 * and a session of several rows. Also a retained message of several rows, and a shared subscription
 * that precedes its topic.
 */
record StoredDeviceExchanges(ServerProcess server, ServerClients clients) implements StoredFeature {

  private static final int QOS_2 = 4;
  private static final int DUPLICATE = 8;
  private static final int PACKET_ID = 999;
  private static final int FILTERS = 100;
  private static final String SHARED = "$share/crew/repairs/#";
  private static final String FIRMWARE = "f".repeat(1_100_000);

  @Override
  public String name() {
    return "device-exchanges";
  }

  @Override
  public void write(Properties remembered) throws Exception {
    for (String topic : List.of("pumps", "doses", "farewells", "firmware")) {
      clients.createTopic(topic);
    }
    MqttTestClient pump =
        connect(
            ConnectBuilder.of("pump").durable().keepAlive(0).will("farewells/pump", "gone", false));
    clients.onClose(pump::close);
    for (int i = 0; i < FILTERS; i++) {
      assertThat(pump.subscribe(path(i), 1).codes()).containsExactly(1);
    }
    pump.send(pump.message(QOS_2, PACKET_ID, "doses/1", "once")).expect(ServerPacket.PUBREC);
    try (MqttTestClient office = connect(ConnectBuilder.of("office"))) {
      assertThat(office.publish(path(0), "delivered").code()).isZero();
      assertThat(pump.take().text()).isEqualTo("delivered");
      assertThat(office.retain("firmware/pump", FIRMWARE).code()).isZero();
      assertThat(office.subscribe(SHARED, 1).codes()).containsExactly(1);
      office.disconnect();
    }
  }

  @Override
  public void verify(Properties remembered) throws Exception {
    clients.createTopic("repairs");
    try (MqttTestClient office = connect(ConnectBuilder.of("office"))) {
      assertThat(office.publish(path(FILTERS - 1), "new").code()).isZero();
      assertThat(office.publish("repairs/1", "before the member").code()).isZero();
      office.subscribe("firmware/#", 1);
      assertThat(office.take().text()).isEqualTo(FIRMWARE);
      office.subscribe(SHARED, 1);
      assertThat(office.take().text()).isEqualTo("before the member");
      office.disconnect();
    }
    // The server postpones stored wills for 30 s, which is too long for CI.
    if (Boolean.getBoolean("escrowmq.campaign")) {
      await("the will")
          .atMost(TIMEOUT)
          .until(() -> clients.bodies("farewells"), List.of("gone")::equals);
    }
    try (MqttTestClient pump = connect(ConnectBuilder.of("pump").durable())) {
      assertThat(pump.take().text()).isEqualTo("new");
      pump.send(pump.message(QOS_2 | DUPLICATE, PACKET_ID, "doses/1", "once"))
          .expect(ServerPacket.PUBREC);
      pump.sendAck(ServerPacket.PUBREL, PACKET_ID).expect(ServerPacket.PUBCOMP);
      pump.disconnect();
    }
    assertThat(clients.bodies("doses")).containsExactly("once");
  }

  private static String path(int number) {
    return "pumps/" + number + "/" + "p".repeat(200);
  }

  private MqttTestClient connect(ConnectBuilder builder) {
    MqttTestClient client =
        MqttTestClient.connect(
            Endpoints.address(server, "mqtt"), builder.as(Engine.USER, Engine.SECRET));
    client.expectAccepted();
    return client;
  }
}
