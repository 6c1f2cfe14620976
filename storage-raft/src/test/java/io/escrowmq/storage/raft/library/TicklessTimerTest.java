package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.timer.Timeout;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class TicklessTimerTest {

  private final TicklessTimer timer = new TicklessTimer("timer");

  @Test
  void whatIsDueHappensAndWhatWasCancelledDoesNot() throws InterruptedException {
    CountDownLatch cancelled = new CountDownLatch(1);
    CountDownLatch due = new CountDownLatch(1);
    Timeout first = timer.newTimeout(_ -> cancelled.countDown(), 50, TimeUnit.MILLISECONDS);
    Timeout second = timer.newTimeout(_ -> due.countDown(), 50, TimeUnit.MILLISECONDS);

    assertThat(first.cancel()).isTrue();
    assertThat(due.await(30, TimeUnit.SECONDS)).isTrue();
    assertThat(cancelled.getCount()).isOne();
    assertThat(second.cancel()).isFalse();
    assertThat(second.isExpired()).isTrue();
    assertThat(timer.stop()).isEmpty();
  }
}
