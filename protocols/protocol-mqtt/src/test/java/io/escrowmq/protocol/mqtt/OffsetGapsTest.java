package io.escrowmq.protocol.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.storage.QueueId;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Sessions read compacted topics. */
final class OffsetGapsTest {
  @Test
  void aSessionGetsEachRemainingMessageOnceAndMissesNothing() throws Exception {
    try (MqttFixture server = MqttFixture.plain()) {
      MqttTestClient first = server.connect(ConnectBuilder.of("reader").durable());
      first.subscribe("prices", 1);
      MqttTestClient publisher = server.device();
      publisher.publish("prices", "0");
      assertThat(first.expect(ServerPacket.PUBLISH).text()).isEqualTo("0");
      first.disconnect();
      MqttFixture.await().until(() -> !server.desk().find("", "reader").orElseThrow().connected());
      IntStream.range(1, 10).forEach(it -> publisher.publish("prices", "" + it));
      server.sparse.remove(new QueueId("prices", 0), it -> it < 9 && it != 3 && it != 4);

      MqttTestClient second = server.connect(ConnectBuilder.of("reader").durable());
      publisher.publish("prices", "marker");

      assertThat(IntStream.range(0, 4).mapToObj(_ -> second.take().text()))
          .containsExactly("3", "4", "9", "marker");
      assertThat(server.desk().troubles()).isEmpty();
    }
  }
}
