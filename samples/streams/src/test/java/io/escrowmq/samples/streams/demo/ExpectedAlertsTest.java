package io.escrowmq.samples.streams.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.samples.streams.FraudAlert.Alert;
import io.escrowmq.samples.streams.FraudAlert.Customer;
import io.escrowmq.samples.streams.FraudAlert.Payment;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ExpectedAlertsTest {
  private static final Alert FIRST = new Alert("555-0100", "visa", Instant.ofEpochSecond(3), 4);
  private static final Alert SECOND = new Alert("555-0100", "visa", Instant.ofEpochSecond(60), 4);

  private final ExpectedAlerts expectedAlerts =
      ExpectedAlerts.of(
          Map.of("ann", new Customer("555-0100")),
          IntStream.of(0, 1, 2, 3, 60, 200)
              .mapToObj(second -> new Payment("visa", "ann", Instant.ofEpochSecond(second)))
              .toList());
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  private boolean agreesWith(Alert... stored) {
    return expectedAlerts.agreesWith(List.of(stored), new PrintStream(printed, true, UTF_8));
  }

  @Test
  void theSameAlertsAgreeInAnyOrder() {
    assertThat(agreesWith(SECOND, FIRST)).isTrue();
  }

  @Test
  void aMissingAlertIsNamed() {
    assertThat(agreesWith(FIRST)).isFalse();
    assertThat(printed.toString(UTF_8)).contains("1 missing, 0 too many", "missing: " + SECOND);
  }

  @Test
  void aDoubledAlertIsNamed() {
    assertThat(agreesWith(FIRST, SECOND, FIRST)).isFalse();
    assertThat(printed.toString(UTF_8)).contains("0 missing, 1 too many", "too many: " + FIRST);
  }

  @Test
  void aDoubledAlertDoesNotMakeUpForAMissingOne() {
    assertThat(agreesWith(FIRST, FIRST)).isFalse();
    assertThat(printed.toString(UTF_8)).contains("1 missing, 1 too many");
  }
}
