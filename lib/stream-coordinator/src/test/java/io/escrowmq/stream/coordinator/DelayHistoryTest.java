package io.escrowmq.stream.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.stream.coordinator.DelayHistory.Delay;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class DelayHistoryTest {
  private static final long HOUR_MS = 3_600_000;

  private DelayHistory history = new DelayHistory("t", List.of());

  @Test
  void aStoreTimeIsLimitedByTheOldestDelayThatEndsAfterIt() {
    history = history.with(new Delay(10, 20)).with(new Delay(40, 50)).with(new Delay(30, 60));

    assertThat(history.at(19)).contains(new Delay(10, 20));
    assertThat(history.at(20)).contains(new Delay(30, 60));
    assertThat(history.at(60)).isEmpty();
  }

  @Test
  void aYearOfHourlyDelaysStaysBoundedAndCoversEachOfThem() {
    List<Delay> all =
        LongStream.range(0, 365 * 24)
            .mapToObj(hour -> new Delay(hour * HOUR_MS, hour * HOUR_MS + 60_000))
            .toList();
    all.forEach(it -> history = history.with(it));

    assertThat(history.delays())
        .hasSize(DelayHistory.MAX_DELAYS)
        .containsAll(all.subList(all.size() - 5, all.size()));
    for (Delay delay : all) {
      long ageMs = all.getLast().untilMs() - delay.untilMs();
      assertThat(history.at(delay.untilMs() - 1).orElseThrow().oldestMs())
          .isBetween(delay.oldestMs() - ageMs / 2, delay.oldestMs());
    }
  }
}
