package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.Flow.Times;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LatencyPercentileTest {

  private static final List<Long> BOUNDS = List.of(1_000L, 2_000L, 10_000L);
  private static final Times BEFORE = new Times(BOUNDS, List.of(7L, 0L, 5L, 1L), 0);

  private static Times after(long... more) {
    return new Times(BOUNDS, List.of(7 + more[0], more[1], 5 + more[2], 1 + more[3]), 0);
  }

  @Test
  void onlyWhatCameBetweenTheLooksCounts() {
    assertThat(LatencyPercentile.ms(BEFORE, BEFORE, 0.5)).isNull();
    assertThat(LatencyPercentile.ms(BEFORE, after(0, 10, 0, 0), 0.5)).isEqualTo(1.5);
    assertThat(LatencyPercentile.ms(BEFORE, after(99, 0, 1, 0), 0.99)).isEqualTo(1.0);
    assertThat(LatencyPercentile.ms(BEFORE, after(98, 0, 2, 0), 0.99)).isEqualTo(6.0);
  }

  @Test
  void whatTookLongerThanTheLastBoundIsThatBound() {
    assertThat(LatencyPercentile.ms(BEFORE, after(0, 0, 0, 3), 0.99)).isEqualTo(10.0);
  }
}
