package io.escrowmq.openmessaging.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests parsing {@link DriverSettings} from the attributes of both API versions. */
final class DriverSettingsTest {

  @Test
  void bothLinesWriteTheSameAttributesInTheirOwnWay() {
    DriverSettings standard =
        DriverSettings.of(
            Map.of(
                "ACCESS_POINTS", "a:1,b:2",
                "ACCOUNT_ID", "ann",
                "ACCOUNT_KEY", "secret",
                "REGION", "us-east:shop",
                "PRODUCER_ID", "orders",
                "CONSUMER_ID", "billing"));
    DriverSettings pubsub =
        DriverSettings.of(
            Map.of(
                "endpoint", "a:1; b:2",
                "accessKey", "ann",
                "secretKey", "secret",
                "region", "us-east:shop",
                "ProducerId", "orders",
                "ConsumerId", "billing"));

    assertThat(standard)
        .isEqualTo(pubsub)
        .isEqualTo(
            new DriverSettings(
                "a:1;b:2", "ann", "secret", "shop", "orders", "billing", 3_000, 60_000, 10_000,
                20));
    assertThat(standard).hasToString("a:1;b:2 as ann");
  }

  @Test
  void aGroupIsTheIdOfBoth() {
    DriverSettings settings = DriverSettings.of(Map.of("endpoint", "a:1", "GROUP_ID", "shop"));

    assertThat(settings.producerId()).isEqualTo("shop").isEqualTo(settings.consumerId());
    assertThat(settings.namespace()).isEmpty();
  }

  @Test
  void aProducerWithoutAnIdIsCalledAfterTheClassOfItsListener() {
    DriverSettings settings = DriverSettings.of(Map.of("endpoint", "a:1"));
    Runnable lambda = () -> {};

    assertThat(settings.producerGroup(null)).isEqualTo("openmessaging");
    assertThat(settings.producerGroup(lambda))
        .isEqualTo(settings.producerGroup(this))
        .isEqualTo("io-escrowmq-openmessaging-core-DriverSettingsTest");
  }

  @Test
  void wrongAttributesAreNamed() {
    assertThatThrownBy(() -> DriverSettings.of(Map.of("endpoint", "localhost")))
        .isInstanceOf(DriverException.class)
        .hasMessageContaining("\"localhost\"")
        .hasMessageContaining("host:port");
    assertThatThrownBy(() -> DriverSettings.of(Map.of("endpoint", "a:1", "concurrency", "1001")))
        .hasMessageContaining("CONCURRENCY")
        .hasMessageContaining("1 to 1000");
    assertThatThrownBy(() -> DriverSettings.of(Map.of("endpoint", "a:1", "securityToken", "token")))
        .hasMessageContaining("security token");
  }
}
