package io.escrowmq.device.topics;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.device.topics.rows.QueueOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The order in which the catch-up reader reads pages for lagging sessions. */
final class TopicFeedTest {

  private static final int PAGE = 1_000;
  private static final long HEAD = 100 * PAGE;

  /**
   * Returns the start of each page that is read until all sessions have caught up. A session within
   * a page advances to the page's end.
   */
  private static List<Long> starts(long... behind) {
    TopicFeed feed = new TopicFeed("a", "a", new QueueOffsets(HEAD));
    List<Long> starts = new ArrayList<>();
    long[] cursors = behind;
    while (cursors.length > 0) {
      long start = feed.nextStart(LongStream.of(cursors));
      long end = Math.min(HEAD, start + PAGE);
      starts.add(start);
      feed.onPageRead(end);
      cursors =
          LongStream.of(cursors)
              .map(it -> it >= start && it < end ? end : it)
              .filter(it -> it < HEAD)
              .toArray();
    }
    return starts;
  }

  @Test
  void thoseFarBehindShareOnePass() {
    int onePass = (int) HEAD / PAGE;

    assertThat(starts(0, 10, 5 * PAGE, 30 * PAGE))
        .hasSizeBetween(onePass, onePass + TopicFeed.NEAR_HEAD_MESSAGES / PAGE + 1);
  }

  @Test
  void whoIsNearTheEndDoesNotWaitForThatPass() {
    assertThat(starts(0, HEAD - 5)).startsWith(0L, HEAD - 5, (long) PAGE);
  }
}
