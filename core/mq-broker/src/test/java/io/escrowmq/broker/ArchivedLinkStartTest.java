package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A link from a site whose old messages are only in the archive. */
final class ArchivedLinkStartTest {
  private static final class MovingTier implements ArchiveTier {
    private long localStart = 1;

    @Override
    public Optional<Duration> defaultMaxAge(String topic) {
      return Optional.of(Duration.ofDays(90));
    }

    @Override
    public long localStartOffset(QueueId queue) {
      return localStart;
    }
  }

  @Test
  void aNewLinkStartsInTheLocalStoreAndThenSkipsNothing() {
    MovingTier tier = new MovingTier();
    try (LinkSiteFixture centre = new LinkSiteFixture("centre", BrokerSettings.DEFAULT);
        LinkSiteFixture shop = new LinkSiteFixture("shop", BrokerSettings.DEFAULT, "prices")) {
      centre.startOn(
          new ForwardingStorage(centre.storage) {
            @Override
            public ArchiveTier archive() {
              return tier;
            }
          });
      centre.topic("prices", 1);
      centre.send("prices", "archived", "local");
      centre.copyTo(shop, "prices");
      centre.send("prices", "archived while the shop was offline");
      tier.localStart = 3;
      centre.copyTo(shop, "prices");
      assertThat(shop.bodies("prices"))
          .containsExactly("local", "archived while the shop was offline");
    }
  }
}
