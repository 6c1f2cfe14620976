package io.escrowmq.server.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LivePointHistoryTest {

  private static final Duration LONG = Duration.ofMinutes(1);

  private static LivePoint point(int number) {
    return new LivePoint(Instant.ofEpochSecond(number), number, 0, null, null, null, null, null);
  }

  @Test
  void theOldestPointsMakeRoomAndReadersGoOnWhereTheyWere() throws Exception {
    LivePointHistory history = new LivePointHistory(TimeSource.system());
    for (int number = 0; number < LivePointHistory.MAX_POINTS + 5; number++) {
      history.add(point(number));
    }
    LivePointHistory.Slice all = history.all();
    assertThat(all.points()).hasSize(LivePointHistory.MAX_POINTS).startsWith(point(5));
    history.add(point(1_000));
    LivePointHistory.Slice next = history.after(all.until(), LONG);
    assertThat(next.points()).containsExactly(point(1_000));
    assertThat(history.after(0, LONG).points())
        .as("who was away for too long gets what there is")
        .hasSize(LivePointHistory.MAX_POINTS);
    assertThat(history.after(next.until(), Duration.ofMillis(1)))
        .as("nothing came in this time")
        .isEqualTo(new LivePointHistory.Slice(List.of(), next.until(), false));
    history.close();
    assertThat(history.after(next.until(), LONG))
        .as("nothing comes any more")
        .isEqualTo(new LivePointHistory.Slice(List.of(), next.until(), true));
  }
}
