package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each saga ends complete or undone, whichever process is killed. A round has four kills; {@code
 * -Descrowmq.rounds=25} sets the number of rounds.
 */
@Tag("campaign")
final class SagaCampaignIT {
  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 25);

  @TempDir Path directory;

  @Test
  void onTheCommitlog() throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      assertThat(alone(database, "--escrowmq.storage.type=commitlog")).isEmpty();
    }
  }

  /** The store is in the applications' database, so a kill of the database hits both. */
  @Test
  void onPostgres() throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      assertThat(
              alone(
                  database,
                  "--escrowmq.storage.type=jdbc",
                  "--escrowmq.storage.jdbc.url=" + database.url("store")))
          .isEmpty();
    }
  }

  @Test
  void onThreeServers() throws Exception {
    try (DevPostgres database = DevPostgres.start();
        ReplicatedServers servers = ReplicatedServers.start(directory)) {
      servers.awaitEachAtItsMember();
      assertThat(
              new SagaCampaign(servers.nameServers(), database, directory)
                  .run(
                      ROUNDS,
                      round ->
                          LightCampaignIT.killLeader(servers, round % ReplicatedServers.MEMBERS)))
          .isEmpty();
    }
  }

  private List<String> alone(DevPostgres database, String... storage) throws Exception {
    try (ServerProcess server = LightCampaignIT.startAsking(directory, storage)) {
      return new SagaCampaign(server.nameServer(), database, directory)
          .run(ROUNDS, LightCampaignIT.killerOf(server));
    }
  }
}
