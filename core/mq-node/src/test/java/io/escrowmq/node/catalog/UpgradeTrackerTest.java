package io.escrowmq.node.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class UpgradeTrackerTest {
  private static final String UPGRADED = "a/0123456789";
  private static final String EARLIER = "b/01234567";

  private final ManualTimeSource time = new ManualTimeSource();
  private Set<String> live = Set.of();
  private final UpgradeTracker tracker =
      new UpgradeTracker(() -> live, Duration.ofSeconds(10), time);

  @Test
  void anEarlierServerCountsUntilItIsReplaced() {
    assertThat(upgradedWith(UPGRADED, EARLIER)).isFalse();
    assertThat(upgradedWith(UPGRADED)).isFalse();
    assertThat(upgradedWith(UPGRADED, "b/9876543210")).isTrue();
  }

  @Test
  void aRemovedServerIsForgotten() {
    assertThat(upgradedWith(UPGRADED, EARLIER)).isFalse();
    time.advance(Duration.ofSeconds(31));
    assertThat(upgradedWith(UPGRADED)).isTrue();
  }

  private boolean upgradedWith(String... servers) {
    live = Set.of(servers);
    return tracker.areServersUpgraded();
  }
}
