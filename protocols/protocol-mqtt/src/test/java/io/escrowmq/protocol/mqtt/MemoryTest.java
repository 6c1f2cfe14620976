package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The memory of stalled connections is counted and limited. */
final class MemoryTest {

  @Test
  void packetsThatWaitForTheirTurnCountUntilItComes() throws Exception {
    try (MqttFixture own = MqttFixture.with(Map.of("max-unfinished-size", "64KB"))) {
      MqttTestClient stuck = own.connect(ConnectBuilder.of("stuck").durable());
      MqttTestClient other = own.device();
      byte[] packet = stuck.message(2, 2, "long", "x".repeat(30_000));
      own.trouble = new BrokerException(ErrorCode.STORE_UNAVAILABLE, "the store is away", "Wait.");

      stuck.send(PacketBytes.packet(0x82, (short) 1, 0, "unanswered", 1), packet);

      await().until(() -> own.figure("unfinished-bytes") >= packet.length);
      WithServer.assertEnds(other.send(Arrays.copyOf(packet, 20_000)), 0x89);
      other.close();
      own.trouble = null;
      assertThat(List.of(stuck.next().type(), stuck.next().type()))
          .containsExactly(ServerPacket.SUBACK, ServerPacket.PUBACK);
      await().until(() -> own.figure("unfinished-bytes") == 0);
    }
  }

  @Test
  void aMemberThatDoesNotReadHasFewMessagesInMemoryAndMissesNone() throws Exception {
    int bytes = 300_000;
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient publisher = own.device();
      own.startGroup("$share/g/bulk/#");
      List<String> numbers = IntStream.range(10, 40).mapToObj(Integer::toString).toList();
      numbers.forEach(number -> publisher.publish("bulk", number + "x".repeat(bytes)));
      Socket socket = new Socket();
      socket.setReceiveBufferSize(64 << 10);
      socket.connect(own.address());
      MqttTestClient member =
          own.closing(new MqttTestClient(socket, 5)).send(ConnectBuilder.of("").bytes());
      member.expectAccepted();

      member.subscribe("$share/g/bulk/#", 1);

      await().until(() -> own.figure("unsent-bytes") > bytes);
      for (String number : numbers) {
        assertThat(own.figure("unsent-bytes")).isLessThan(2L * bytes);
        assertThat(member.take().text().substring(0, 2)).isEqualTo(number);
      }
      await().until(() -> own.figure("unsent-bytes") == 0);
    }
  }

  @Test
  void messagesThatWaitForTheRowsOfTheirSessionsHaveOneLimitTogether() throws Exception {
    int sessions = 8;
    try (MqttFixture own = MqttFixture.plain()) {
      own.device().publish("bulk", "makes the topic");
      List<MqttTestClient> mqttTestClients = new ArrayList<>();
      for (int number = 0; number < sessions; number++) {
        mqttTestClients.add(own.connect(ConnectBuilder.of("d" + number).durable()));
        mqttTestClients.getLast().subscribe("bulk", 2);
      }
      own.trouble = new BrokerException(ErrorCode.STORE_UNAVAILABLE, "the store is away", "Wait.");
      own.send(PlainMessage.of("bulk", new byte[4_000_000]));
      await().until(() -> own.figure("messages-delivered-total") > 0);
      // The desk answers between two turns of the hub.
      assertThat(own.desk().find("", "d0")).isPresent();
      assertThat(own.figure("messages-delivered-total")).isEqualTo(5);

      own.trouble = null;
      mqttTestClients.forEach(
          mqttTestClient -> assertThat(mqttTestClient.take().text()).hasSize(4_000_000));
    }
  }
}
