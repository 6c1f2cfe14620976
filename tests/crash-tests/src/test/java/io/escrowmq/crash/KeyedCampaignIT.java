package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A message that is sent until there is an answer is stored once. The usual run has {@link
 * LightCampaignIT}.
 */
final class KeyedCampaignIT {

  @TempDir Path directory;

  @ParameterizedTest
  @Tag("campaign")
  @ValueSource(strings = {"commitlog", "rocksdb"})
  void tenKillsLoseAndDoubleNothingOfAHundredThousand(String storage) throws Exception {
    assertThat(new KeyedCampaign(directory, storage, 100_000, 10).run()).isEmpty();
  }
}
