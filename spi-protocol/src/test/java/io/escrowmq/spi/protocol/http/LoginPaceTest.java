package io.escrowmq.spi.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.net.InetAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Who guesses waits, and nobody else. */
final class LoginPaceTest {

  private static final InetAddress HERE = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress THERE = InetAddress.ofLiteral("192.0.2.2");

  private final ManualTimeSource time = new ManualTimeSource();
  private final LoginPace pace = new LoginPace(time);

  private void refused(int times) {
    for (int i = 0; i < times; i++) {
      pace.refused(HERE, "ann");
    }
  }

  @Test
  void theWaitDoublesUpToALimitAndEndsByItself() {
    refused(LoginPace.ATTEMPTS_BEFORE_BACKOFF - 1);
    assertThat(pace.pause(HERE, "ann")).isZero();
    for (int seconds : new int[] {1, 2, 4, 8, 10, 10}) {
      refused(1);
      assertThat(pace.pause(HERE, "ann")).isEqualTo(Duration.ofSeconds(seconds));
    }
    refused(100);
    assertThat(pace.pause(HERE, "ann")).isEqualTo(LoginPace.MAX_BACKOFF);
    time.advance(LoginPace.MAX_BACKOFF);
    assertThat(pace.pause(HERE, "ann")).isZero();
    time.advance(Duration.ofMinutes(10));
    refused(1);
    assertThat(pace.pause(HERE, "ann")).as("a new row").isZero();
  }

  @Test
  void othersDoNotWait() {
    refused(20);
    assertThat(pace.pause(HERE, "bob")).isZero();
    assertThat(pace.pause(THERE, "ann")).isZero();
    assertThat(pace.pause(HERE, "ANN")).isPositive();
    pace.accepted(HERE, "ann");
    assertThat(pace.pause(HERE, "ann")).isZero();
  }

  @Test
  void anIpv6NetworkIsOneAddress() {
    for (int host = 1; host < 10; host++) {
      pace.refused(InetAddress.ofLiteral("2001:db8:1:2::" + host), "ann");
    }
    assertThat(pace.pause(InetAddress.ofLiteral("2001:db8:1:2::99"), "ann")).isPositive();
    assertThat(pace.pause(InetAddress.ofLiteral("2001:db8:1:3::1"), "ann")).isZero();
  }

  @Test
  void whatIsRememberedIsBounded() {
    refused(20);
    for (int i = 0; i < 10_000; i++) {
      pace.refused(HERE, "user-" + i);
    }
    assertThat(pace.pause(HERE, "ann")).isZero();
  }
}
