package io.escrowmq.light;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.escrowmq.light.internal.MessageValidator;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;

/** A delivery time in the wrong unit is refused before the message is sent. */
final class OutgoingTimeTest {

  private static final long MS = 1_798_000_000_000L;

  private final Outgoing message = Outgoing.to("orders", "x");

  @Test
  void aTimeInTheWrongUnitIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> message.deliverAt(Instant.ofEpochMilli(MS / 1_000)))
        .withMessageContaining("looks like seconds");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> message.deliverAt(Instant.ofEpochSecond(MS)))
        .withMessageContaining("read as seconds");
  }

  @Test
  void aDelayIsSentWithoutTheTimeOfThisMachine() {
    Outgoing delayed = message.deliverAfter(Duration.ofSeconds(60).plusNanos(1));

    assertThat(delayed.properties()).isEqualTo("TIMER_DELAY_MS\u000160001\u0002");
    assertThat(message.deliverAfter(Duration.ofDays(-1)).find("TIMER_DELAY_MS")).contains("0");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> delayed.deliverAt(Instant.ofEpochMilli(MS)))
        .withMessageContaining("omit deliverAfter or deliverAt");
  }

  @Test
  void aTransactionRefusesADelayOfMoreThanAYear() {
    MessageValidator.checkTransactional(
        message.deliverAfter(Duration.ofDays(365)).properties(), MS);
    String tooLong = message.deliverAfter(Duration.ofDays(366)).properties();

    assertThatIllegalArgumentException()
        .isThrownBy(() -> MessageValidator.checkTransactional(tooLong, MS))
        .withMessageContaining("365 days");
  }

  @Test
  void theEpochAndPastTimesAreAccepted() {
    assertThatCode(() -> message.deliverAt(Instant.EPOCH).deliverAt(Instant.ofEpochMilli(MS / 2)))
        .doesNotThrowAnyException();
  }
}
