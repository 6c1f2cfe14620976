package io.escrowmq.server.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class SuspectJobDelayTest {
  private static final List<String> JOBS = List.of("suspect", "other");

  private final SuspectJobDelay delay = new SuspectJobDelay();

  @Test
  void theSuspectStartsFiveSecondsAfterTheOtherJobs() {
    delay.onCrash(Set.of("suspect"), 0);
    assertThat(delay.delayedJob(JOBS, _ -> false, 8_000)).contains("suspect");
    assertThat(delay.delayedJob(JOBS, "other"::equals, 12_999)).contains("suspect");
    assertThat(delay.delayedJob(JOBS, "other"::equals, 13_000)).isEmpty();
    assertThat(delay.delayedJob(JOBS, _ -> false, 13_001)).isEmpty();
  }

  @Test
  void aJobThatCannotStartDelaysTheSuspectForOneMinute() {
    delay.onCrash(Set.of("suspect"), 0);
    assertThat(delay.delayedJob(JOBS, _ -> false, 59_999)).contains("suspect");
    assertThat(delay.delayedJob(JOBS, _ -> false, 60_000)).isEmpty();
  }

  @Test
  void severalSuspectsAreNotDelayed() {
    delay.onCrash(Set.copyOf(JOBS), 0);
    assertThat(delay.delayedJob(JOBS, _ -> false, 1)).isEmpty();
  }
}
