package io.escrowmq.spring.internal.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CallRateTest {

  @ParameterizedTest
  @CsvSource({
    "5/s, 5, 1000",
    "5 / Sec, 5, 1000",
    "5 per second, 5, 1000",
    "100 calls per minute, 100, 60000",
    "100 req/min, 100, 60000",
    "1_000/h, 1000, 3600000",
    "3/10s, 3, 10000",
    "1 per 2 minutes, 1, 120000",
    "0.5/s, 1, 2000",
    "2.5/s, 2, 800"
  })
  void readsTheUsualSpellings(String text, int calls, long periodMs) {
    assertThat(CallRate.parse(text)).isEqualTo(new CallRate(calls, Duration.ofMillis(periodMs)));
  }

  @ParameterizedTest
  @CsvSource({
    "5, a slash",
    "-5/s, a slash",
    "5k/s, a slash",
    "5 MB/s, a slash",
    "0/s, more than 0 calls",
    "9999999999/s, at most",
    "5/0s, a period",
    "5/13h, 12 hours",
    "5/month, the unit 'month'"
  })
  void namesTheCauseOfARefusal(String text, String cause) {
    assertThatThrownBy(() -> CallRate.parse(text)).hasMessageContainingAll(text, cause);
  }
}
