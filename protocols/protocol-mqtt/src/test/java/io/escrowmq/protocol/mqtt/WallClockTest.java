package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.ServerPacket;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Setting the wall clock forward or back does not change when anything expires. */
final class WallClockTest {
  @ParameterizedTest
  @ValueSource(ints = {-7, 7})
  void ofMessagesSessionsOrWills(int days) throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient watcher = own.subscriber("wills/#", 1);
      MqttTestClient away =
          own.connect(
              ConnectBuilder.of("away")
                  .durable()
                  .will("wills/away", "gone", false, WithServer.WILL_DELAY, 600L));
      away.closeWithoutDisconnect();
      MqttTestClient publisher = own.device();
      publisher.retain("state/a", "brief", WithServer.EXPIRY, 300L);
      publisher.retain("state/b", "lasting", WithServer.EXPIRY, 3_000L);

      own.stepWallClock(Duration.ofDays(days));
      own.elapse(Duration.ofSeconds(400));
      ServerPacket retained = own.subscriber("state/#", 1).take();
      assertThat(own.desk().find("", "away")).isPresent();
      publisher.publish("wills/marker", "not yet");

      assertThat(retained.text()).isEqualTo("lasting");
      assertThat((Long) retained.property(WithServer.EXPIRY).getFirst()).isBetween(2_500L, 2_600L);
      assertThat(watcher.take().text()).isEqualTo("not yet");
      own.elapse(Duration.ofSeconds(200));
      assertThat(watcher.take().text()).isEqualTo("gone");
      own.elapse(Duration.ofMinutes(50));
      await().until(() -> own.desk().find("", "away").isEmpty());
    }
  }
}
