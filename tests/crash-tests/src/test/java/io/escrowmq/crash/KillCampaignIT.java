package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.crash.KillCampaign.Clients;
import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KillCampaignIT {

  @TempDir Path directory;

  /**
   * Runs only the commitlog, because the storage contract kit kills the other engines in every
   * build.
   */
  @Test
  void killsUnderMixedLoadLoseNothing() throws Exception {
    List<String> storage = engine("commitlog");
    assertThat(new KillCampaign(directory, storage, 1, seed(), Clients.REMOTING).run()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void twoHundredKillsUnderMixedLoadLoseNothingOnTheCommitlog() throws Exception {
    List<String> storage = engine("commitlog");
    assertThat(new KillCampaign(directory, storage, 200, seed(), Clients.REMOTING).run()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void twoHundredKillsUnderMixedLoadLoseNothingOnRocksDb() throws Exception {
    List<String> storage = engine("rocksdb");
    assertThat(new KillCampaign(directory, storage, 200, seed(), Clients.REMOTING).run()).isEmpty();
  }

  /** The clients are killed too; order holds within each message group. */
  @Test
  @Tag("campaign")
  void killsUnderGrpcLoadLoseAndReorderNothing() throws Exception {
    List<String> storage = engine("commitlog");
    assertThat(new KillCampaign(directory, storage, 2, seed(), Clients.GRPC).run()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aHundredKillsUnderGrpcLoadLoseAndReorderNothingOnTheCommitlog() throws Exception {
    List<String> storage = engine("commitlog");
    assertThat(new KillCampaign(directory, storage, 100, seed(), Clients.MANY_GRPC).run())
        .isEmpty();
  }

  @Test
  @Tag("campaign")
  void aHundredKillsUnderGrpcLoadLoseAndReorderNothingOnRocksDb() throws Exception {
    List<String> storage = engine("rocksdb");
    assertThat(new KillCampaign(directory, storage, 100, seed(), Clients.MANY_GRPC).run())
        .isEmpty();
  }

  @Test
  @Tag("mariadb")
  void killsUnderMixedLoadLoseNothingOnMariaDb() throws Exception {
    try (DevMariaDb database = DevMariaDb.start()) {
      List<String> storage =
          List.of(
              "--escrowmq.storage.type=jdbc",
              "--escrowmq.storage.jdbc.url=" + database.url("kills"));
      assertThat(new KillCampaign(directory, storage, 10, seed(), Clients.REMOTING).run())
          .isEmpty();
    }
  }

  @Test
  @Tag("mysql")
  void aHundredKillsUnderMixedLoadLoseNothingOnMySql() throws Exception {
    try (DevMySql database = DevMySql.start()) {
      List<String> storage =
          List.of(
              "--escrowmq.storage.type=jdbc",
              "--escrowmq.storage.jdbc.url=" + database.url("kills"));
      int kills = Integer.getInteger("escrowmq.rounds", 100);
      assertThat(new KillCampaign(directory, storage, kills, seed(), Clients.REMOTING).run())
          .isEmpty();
    }
  }

  private static List<String> engine(String storage) {
    return List.of("--escrowmq.storage.type=" + storage);
  }

  private static long seed() {
    return Long.getLong("escrowmq.seed", ThreadLocalRandom.current().nextLong());
  }
}
