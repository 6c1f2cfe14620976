package io.escrowmq.benchmarks.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class OpenLoopLoadTest {

  private static final long MS = 1_000_000;

  private long nowNanos;
  private int sends;

  private OpenLoopLoad load(Predicate<Consumer<Throwable>> send) {
    return new OpenLoopLoad(
        FakeSender.ofCallbacks(send), () -> nowNanos, nanos -> nowNanos += nanos);
  }

  private static boolean acknowledge(Consumer<Throwable> completion) {
    completion.accept(null);
    return true;
  }

  @Test
  void keepsTheRate() throws Exception {
    Histogram latencies = load(OpenLoopLoadTest::acknowledge).run(1_000, 500, () -> false);

    assertThat(latencies.getTotalCount()).isEqualTo(500);
    assertThat(latencies.getMaxValue()).isZero();
    assertThat(nowNanos).isEqualTo(499 * MS);
  }

  @Test
  void aBlockedSendCountsForEveryMessageThatBecomesDueMeanwhile() throws Exception {
    OpenLoopLoad load =
        load(completion -> {
          nowNanos += ++sends == 10 ? 100 * MS : 0;
          return acknowledge(completion);
        });

    Histogram latencies = load.run(1_000, 500, () -> false);

    assertThat(latencies.getMaxValue()).isCloseTo(100 * MS, withinPercentage(1));
    assertThat(latencies.getCountBetweenValues(MS / 2, 200 * MS)).isEqualTo(100);
  }

  @Test
  void aRefusedSendKeepsItsDueMoment() throws Exception {
    OpenLoopLoad load = load(completion -> nowNanos >= 50 * MS && acknowledge(completion));

    Histogram latencies = load.run(1_000, 100, () -> false);

    assertThat(latencies.getTotalCount()).isEqualTo(100);
    assertThat(latencies.getMaxValue()).isCloseTo(50 * MS, withinPercentage(1));
  }

  @Test
  void endsWhenTheSenderIsFarBehind() throws Exception {
    OpenLoopLoad load =
        load(completion -> {
          nowNanos += 2 * MS;
          return acknowledge(completion);
        });

    Histogram latencies = load.run(1_000, Long.MAX_VALUE, () -> false);

    assertThat(latencies.getMaxValue()).isBetween(3_000 * MS, 3_200 * MS);
  }

  @Test
  void endsWhenTheConcurrentWorkHasFinished() throws Exception {
    Histogram latencies =
        load(OpenLoopLoadTest::acknowledge).run(1_000, Long.MAX_VALUE, () -> nowNanos >= 20 * MS);

    assertThat(latencies.getTotalCount()).isEqualTo(20);
  }

  @Test
  void aFailedSendFailsTheRun() {
    IOException failure = new IOException("refused");
    OpenLoopLoad load =
        load(completion -> {
          completion.accept(failure);
          return true;
        });

    assertThatThrownBy(() -> load.run(1_000, 1, () -> false))
        .isInstanceOf(ExecutionException.class)
        .hasCause(failure);
  }
}
