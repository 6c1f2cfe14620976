package io.escrowmq.benchmarks.speed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class PipelinedLoadTest {

  private static final Duration UNLIMITED = Duration.ofDays(1);

  private int inFlight;
  private int maxInFlight;
  private int refusals;

  /** Returns a send that stays in flight until the load waits for its result. */
  private Future<?> send(int capacity) {
    if (inFlight == capacity) {
      refusals++;
      return null;
    }
    maxInFlight = Math.max(maxInFlight, ++inFlight);
    return new CompletableFuture<Boolean>() {
      @Override
      public Boolean get() {
        inFlight--;
        return true;
      }
    };
  }

  @Test
  void followsAGrowingCapacityWithFewRefusals() throws Exception {
    PipelinedLoad load =
        new PipelinedLoad(FakeSender.ofFutures(() -> send(refusals == 0 ? 800 : 1_600)), 100);

    assertThat(load.run(UNLIMITED, 2_001)).isEqualTo(2_001);
    assertThat(maxInFlight).isEqualTo(1_600);
    assertThat(refusals).isEqualTo(5);
    assertThat(inFlight).isZero();
  }

  @Test
  void boundsTheBytesInFlight() throws Exception {
    PipelinedLoad load = new PipelinedLoad(FakeSender.ofFutures(() -> send(1_000)), 1 << 20);

    assertThat(load.run(UNLIMITED, 500)).isEqualTo(500);
    assertThat(maxInFlight).isEqualTo(64);
  }

  @Test
  void aFailedSendFailsTheRun() {
    IOException failure = new IOException("refused");
    PipelinedLoad load =
        new PipelinedLoad(FakeSender.ofFutures(() -> CompletableFuture.failedFuture(failure)), 100);

    assertThatThrownBy(() -> load.run(UNLIMITED, 10)).hasCause(failure);
  }
}
