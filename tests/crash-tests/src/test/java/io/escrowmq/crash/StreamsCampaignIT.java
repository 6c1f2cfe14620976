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
 * Stream results are exactly once, whichever process is killed or paused. {@code
 * -Descrowmq.rounds=50} sets the number of rounds.
 */
@Tag("campaign")
final class StreamsCampaignIT {
  private static final int ROUNDS = Integer.getInteger("escrowmq.rounds", 50);

  /** Contains the logs, which explain a failure. */
  @TempDir Path directory;

  @Test
  void onTheCommitlog() throws Exception {
    assertThat(alone("--escrowmq.storage.type=commitlog")).isEmpty();
  }

  @Test
  void onRocksDb() throws Exception {
    assertThat(alone("--escrowmq.storage.type=rocksdb")).isEmpty();
  }

  @Test
  void onPostgres() throws Exception {
    try (DevPostgres database = DevPostgres.start()) {
      assertThat(
              alone(
                  "--escrowmq.storage.type=jdbc",
                  "--escrowmq.storage.jdbc.url=" + database.url("streams")))
          .isEmpty();
    }
  }

  @Test
  void onThreeServersWithThreeShards() throws Exception {
    try (ReplicatedServers servers = ReplicatedServers.start(directory)) {
      servers.awaitWell();
      StreamsCampaign.Servers faults =
          new StreamsCampaign.Servers() {
            @Override
            public void kill(int round) {
              int _ = servers.killServerOf(round % ReplicatedServers.MEMBERS);
            }

            @Override
            public ServerProcess any(int round) {
              return servers.server(round % ReplicatedServers.MEMBERS);
            }
          };
      assertThat(new StreamsCampaign(servers.nameServers(), directory).run(ROUNDS, faults))
          .isEmpty();
    }
  }

  private List<String> alone(String... storage) throws Exception {
    try (ServerProcess server =
        ServerProcess.startQuickly(
            ServerProcess.jar(), directory.resolve("data"), List.of(storage))) {
      StreamsCampaign.Servers faults =
          new StreamsCampaign.Servers() {
            @Override
            public void kill(int round) {
              server.kill();
              server.restart();
            }

            @Override
            public ServerProcess any(int round) {
              return server;
            }
          };
      return new StreamsCampaign(server.nameServer(), directory).run(ROUNDS, faults);
    }
  }
}
