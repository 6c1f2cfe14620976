package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.crash.EnqueueCampaign.Layout;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Enqueued messages reach their queues exactly once, although servers and the database are killed.
 */
@Tag("campaign")
final class EnqueueCampaignIT {

  /** Contains the logs, which explain a failure. */
  @TempDir Path directory;

  /**
   * The seed selects one layout. Only the campaign runs two servers on one store, because the other
   * layouts cover the same components.
   */
  @Test
  void fourMishapsLoseAndDoubleNothing() throws Exception {
    long seed = seed();
    Layout layout = seed % 2 == 0 ? Layout.BESIDE : Layout.RELAYED;
    assertThat(new EnqueueCampaign(directory, layout, 4, seed).run()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void aHundredMishapsLoseAndDoubleNothing(Layout layout) throws Exception {
    assertThat(new EnqueueCampaign(directory, layout, 100, seed()).run()).isEmpty();
  }

  private static long seed() {
    return Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  }
}
