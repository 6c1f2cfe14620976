package io.escrowmq.spi.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.TimeSource;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ExponentialBackoffTest {
  private final ExponentialBackoff backoff = ExponentialBackoff.ofMillis(1_000, 60_000);

  @ParameterizedTest
  @CsvSource({"1, 1000", "2, 2000", "6, 32000", "7, 60000", "65, 60000", "2147483647, 60000"})
  void delaysDoubleUpToTheMaximumAndDifferBetweenCallers(int failures, long limitMs) {
    List<Long> delaysMs =
        LongStream.range(0, 100).mapToObj(it -> backoff.delay(failures, it).toMillis()).toList();

    assertThat(delaysMs).allSatisfy(it -> assertThat(it).isBetween(limitMs * 3 / 4, limitMs));
    assertThat(delaysMs.stream().distinct()).hasSizeGreaterThan(50);
  }

  @Test
  void anInterruptEndsTheSleepAndStaysSet() {
    Thread.currentThread().interrupt();

    boolean slept = backoff.sleep(7, TimeSource.system());

    assertThat(Thread.interrupted()).isTrue();
    assertThat(slept).isFalse();
  }
}
