package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A message that is retried with its idempotency key is stored once. */
final class KeyedCampaignIT {

  @TempDir Path directory;

  @ParameterizedTest
  @Tag("campaign")
  @ValueSource(strings = {"commitlog", "rocksdb"})
  void tenKillsLoseAndDoubleNothingOfAHundredThousand(String storage) throws Exception {
    assertThat(new KeyedCampaign(directory, storage, 100_000, 10).run()).isEmpty();
  }
}
