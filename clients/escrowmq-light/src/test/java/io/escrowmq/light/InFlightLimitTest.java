package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class InFlightLimitTest {

  @ParameterizedTest
  @CsvSource({"0, 8192", "1500, 8192", "4000, 16384", "13108, 65536", "2000000000, 65536"})
  void theDefaultFollowsTheRateOfAcknowledgements(int acknowledged, int messages) {
    InFlightLimit limit = InFlightLimit.adaptive();
    assertThat(limit.messages()).isEqualTo(8_192);

    limit.acknowledged(acknowledged);
    limit.adapt();
    assertThat(limit.slots() / limit.slotsFor(100)).isEqualTo(messages);
    assertThat(limit.slots() / limit.slotsFor((1 << 20) - 1)).isEqualTo(32);
  }

  @Test
  void theDefaultOutlastsAShortPauseButNotASlowBroker() {
    InFlightLimit limit = InFlightLimit.adaptive();
    limit.acknowledged(1_000_000);
    limit.adapt();
    limit.adapt();
    assertThat(limit.messages()).isEqualTo(65_536);

    for (int interval = 0; interval < 12; interval++) {
      limit.acknowledged(100);
      limit.adapt();
    }
    assertThat(limit.messages()).isEqualTo(8_192);
  }

  @Test
  void aConfiguredLimitNeverChanges() {
    InFlightLimit limit = InFlightLimit.fixed(10);
    limit.acknowledged(1_000_000);
    limit.adapt();

    assertThat(limit.messages()).isEqualTo(10);
    assertThat(limit.slotsFor(100)).isEqualTo(1);
    assertThat(limit.slotsFor(64 << 20)).isEqualTo(10);
  }
}
