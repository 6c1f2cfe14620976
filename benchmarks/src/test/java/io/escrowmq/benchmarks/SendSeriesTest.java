package io.escrowmq.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.benchmarks.harness.LoadResult;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

final class SendSeriesTest {

  private final LoadResult sent = new LoadResult(3, 0, 1_000, new Histogram(1));

  @Test
  void theWaitForLateMessagesCountsAsPartOfTheRound() throws Exception {
    LoadResult counted =
        SendSeries.recount("plain", sent, new AtomicLong()::incrementAndGet, Duration.ofMinutes(1));

    assertThat(counted.operations()).isEqualTo(3);
    assertThat(counted.nanos()).isGreaterThan(Duration.ofMillis(20).toNanos());
  }

  @Test
  void missingMessagesFailTheRun() {
    assertThatThrownBy(() -> SendSeries.recount("plain", sent, () -> 2L, Duration.ZERO))
        .hasMessage("plain: 2 messages are visible, but 3 were acknowledged");
  }
}
