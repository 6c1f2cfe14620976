package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevGalera;
import io.escrowmq.dev.postgres.DevPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterCampaignIT {

  @TempDir Path directory;

  @Test
  @Tag("campaign")
  void fiftyFaultsOfServersAndDatabaseLoseNothing() throws Exception {
    onPostgres(50, Duration.ofSeconds(15), "auto");
  }

  /**
   * The plain dialect cannot end another server's session, so a server that is paused in a
   * transaction keeps its shard for 15 s.
   */
  @Test
  @Tag("campaign")
  void faultsLoseNothingWithThePlainDialect() throws Exception {
    onPostgres(
        Integer.getInteger("escrowmq.rounds", 20), Duration.ofSeconds(30), "postgresql-plain");
  }

  /**
   * Two of three rounds kill a node, the third a server; {@code -Descrowmq.rounds=150} for more.
   */
  @Test
  @Tag("mariadb")
  void killsOfGaleraNodesAndOfServersLoseNothing() throws Exception {
    int rounds = Integer.getInteger("escrowmq.rounds", 3);
    try (DevGalera galera = DevGalera.start()) {
      ClusterCampaign campaign =
          new ClusterCampaign(directory, rounds, seed(), Duration.ofSeconds(60));
      assertThat(campaign.run(new GaleraFaults(galera))).isEmpty();
    }
  }

  private void onPostgres(int rounds, Duration mostSilence, String dialect) throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      ClusterCampaign campaign = new ClusterCampaign(directory, rounds, seed(), mostSilence);
      assertThat(campaign.run(new PostgresFaults(database, dialect))).isEmpty();
    }
  }

  private static long seed() {
    return Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  }
}
