package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInstance;

/** Tests that share one server; each has topics and client ids of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class WithServer {

  static final int EXPIRY = 0x02;
  static final int SUBSCRIPTION_ID = 0x0B;
  static final int SESSION_EXPIRY = 0x11;
  static final int WILL_DELAY = 0x18;
  static final int REASON = 0x1F;
  static final int RECEIVE_MAXIMUM = 0x21;
  static final int ALIAS = 0x23;
  static final int USER = 0x26;
  static final int PACKET_SIZE = 0x27;

  final MqttFixture server;

  WithServer() {
    this(MqttFixture.plain());
  }

  WithServer(MqttFixture server) {
    this.server = server;
  }

  @AfterAll
  final void stop() throws Exception {
    server.close();
  }

  /** The texts of the next messages. */
  static List<String> take(MqttTestClient mqttTestClient, int count) {
    return Stream.generate(() -> mqttTestClient.take().text()).limit(count).toList();
  }

  /**
   * Asserts that the next packet is a DISCONNECT with this code, and that the connection then
   * closes.
   */
  static void assertEnds(MqttTestClient mqttTestClient, int code) {
    assertThat(mqttTestClient.expect(ServerPacket.DISCONNECT).code()).isEqualTo(code);
    assertThat(mqttTestClient.read()).isEmpty();
  }
}
