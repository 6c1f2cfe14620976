package io.escrowmq.links;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import org.junit.jupiter.api.Test;

/** Replays to a site whose release ignores them. */
final class ReplayRequestsTest {
  private static final QueueId QUEUE = new QueueId("prices", 0);

  @Test
  void anIgnoredReplayIsReportedAndOfferedUntilTheSiteReadsFromItsOffset() {
    ReplayRequests replays = new ReplayRequests();
    replays.add("shop", QUEUE);
    assertThat(replays.onDescribe("shop", QUEUE, 2)).isTrue();
    replays.onRead("shop", QUEUE, 9);
    assertThat(replays.ignoredBy("shop")).containsExactly("prices");

    assertThat(replays.onDescribe("shop", QUEUE, 2)).isTrue();
    replays.onRead("shop", QUEUE, 2);
    assertThat(replays.ignoredBy("shop")).isEmpty();
    assertThat(replays.onDescribe("shop", QUEUE, 2)).isFalse();
  }
}
