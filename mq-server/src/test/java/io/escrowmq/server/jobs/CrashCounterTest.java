package io.escrowmq.server.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class CrashCounterTest {
  private final CrashCounter crashes = new CrashCounter();

  @Test
  void theThirdCrashWithinAnHourFailsTheJob() {
    long laterMs = Duration.ofHours(2).toMillis();
    assertThat(crashes.record(Set.of("a"), 0)).isEmpty();
    for (String job : List.of("a", "b", "a", "b")) {
      assertThat(crashes.record(Set.of(job), laterMs)).isEmpty();
    }
    assertThat(crashes.record(Set.of(), laterMs)).isEmpty();
    assertThat(crashes.record(Set.of("a"), laterMs)).contains("a");
  }

  @Test
  void aJobThatOnlyRanAtTheSameTimeIsNotBlamed() {
    assertThat(crashes.record(Set.of("a", "b"), 0)).isEmpty();
    assertThat(crashes.needsIsolation()).isFalse();
    assertThat(crashes.record(Set.of("a", "b"), 0)).isEmpty();
    assertThat(crashes.needsIsolation()).isTrue();
    assertThat(crashes.record(Set.of("a"), 0)).contains("a");
    assertThat(crashes.needsIsolation()).isFalse();
    assertThat(crashes.record(Set.of("b"), 0)).isEmpty();
  }
}
