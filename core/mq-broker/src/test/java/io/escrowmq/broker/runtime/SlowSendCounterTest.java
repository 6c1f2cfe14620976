package io.escrowmq.broker.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class SlowSendCounterTest {

  private final ManualTimeSource time = new ManualTimeSource();
  private final StallLog stalls = new StallLog(time::nanos);
  private final AtomicLong gcPauseMs = new AtomicLong(500);
  private final SlowSendCounter counter = new SlowSendCounter(time, stalls, gcPauseMs::get);

  @Test
  void onlySendsOver20MsAreCounted() {
    sendThree(20, 0);
    sendThree(21, 0);

    assertThat(counts()).isEqualTo(Map.of("slow-sends-disk-total", 3L));
  }

  @Test
  void aPauseCountsOnlyForTheSendsThatItDelayed() {
    sendThree(30, 25);
    time.advanceMs(1000);
    gcPauseMs.addAndGet(100);
    sendThree(30, 2);

    assertThat(counts()).isEqualTo(Map.of("slow-sends-gc-total", 3L, "slow-sends-disk-total", 3L));
  }

  private void sendThree(long syncMs, long pauseMs) {
    long arrived = time.nanos();
    counter.arrived(arrived);
    time.advanceMs(syncMs);
    gcPauseMs.addAndGet(pauseMs);
    stalls.end(StallCause.DISK, arrived);
    counter.acknowledged(arrived, time.nanos(), 3);
  }

  private Map<String, Long> counts() {
    Map<String, Long> statistics = new HashMap<>();
    counter.addTo(statistics);
    assertThat(statistics).hasSameSizeAs(StallCause.values());
    statistics.values().removeIf(count -> count == 0);
    return statistics;
  }
}
