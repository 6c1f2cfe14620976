package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.storage.ShardLeases.ShardState;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An administrator locks the tables of some shards, as {@code vacuum full} does. */
final class LockedShardIT {
  private static final int SHARDS = 6;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final String url = TestSchemas.freshUrl();
  private final String schema = TestSchemas.schemaOf(url);
  @AutoClose private PostgresCluster cluster;
  private ClusterServer first;

  @BeforeEach
  void start(@TempDir Path directory) {
    cluster = new PostgresCluster(directory, url, SHARDS);
    first = cluster.start();
    await().atMost(TIMEOUT).until(() -> cluster.served().size() == SHARDS);
    await().atMost(TIMEOUT).until(() -> first.catalog().image().isActive());
    var _ = cluster.createTopic(SampleSend.TOPIC);
  }

  @Test
  void theOtherShardsServeAndChangeTheCatalogAndAServerStarts() throws SQLException {
    try (Connection locker = lock(5)) {
      assertThat(cluster.createTopic("created").pendingShards()).contains(5);
      assertServes(locker, 2);
      assertThat(cluster.start().routes().of("created")).hasSize(SHARDS);
    }
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> cluster.broker(5).catalog().image().topic("created").isPresent());
  }

  @Test
  @Tag("campaign")
  void oneShardServesWhileAllOthersAreLocked() throws SQLException {
    try (Connection locker = lock(0, 1, 3, 4, 5)) {
      assertServes(locker, 2);
      assertThat(cluster.start().routes().of(SampleSend.TOPIC)).hasSize(SHARDS);
    }
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> cluster.createTopic("created").pendingShards().isEmpty());
  }

  @Test
  @Tag("campaign")
  void aDrainFinishesBesideAShardThatNoServerCanOpen() throws SQLException {
    try (Connection _ = lock(5)) {
      TestSchemas.execute(url, "update mq_lease set server = '', epoch = 9 where shard = 5");
      ClusterServer second = cluster.start();
      first.drain(true);
      assertThat(first.mayStop()).isFalse();
      await().atMost(TIMEOUT.multipliedBy(3)).until(first::mayStop);
      assertThat(first.shards())
          .filteredOn(ShardState::isServed)
          .hasSize(SHARDS - 1)
          .allMatch(it -> it.server().equals(second.serverName()));
    }
  }

  @Test
  @Tag("campaign")
  void theOtherShardsServeWithoutTheSchemaOfShardZero() throws SQLException {
    TestSchemas.execute(url, "alter schema %1$s_0 rename to %1$s_gone".formatted(schema));
    try (Connection connection = lock()) {
      assertServes(connection, 2);
    }
  }

  /** Checks the shard until its lease has been renewed for longer than one lease lasts. */
  private void assertServes(Connection connection, int shard) throws SQLException {
    ShardState before = first.shards().get(shard);
    long untilMs = expiryMs(connection, shard) + 7_000;
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .until(() -> {
          assertThat(SampleSend.send(cluster.broker(shard))).succeedsWithin(TIMEOUT);
          assertThat(first.routes().of(SampleSend.TOPIC)).hasSize(SHARDS);
          assertThat(first.routes().topics()).extracting("name").contains(SampleSend.TOPIC);
          assertThat(first.statistics()).containsEntry("cluster-shards", (long) SHARDS);
          assertThat(first.health().reason()).doesNotContain("the shared store");
          assertThat(first.isReady()).isTrue();
          assertThat(first.shards().get(shard)).isEqualTo(before);
          return expiryMs(connection, shard) > untilMs;
        });
  }

  private long expiryMs(Connection connection, int shard) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("select until_ms from mq_lease where shard = " + shard)) {
      assertThat(row.next()).isTrue();
      return row.getLong(1);
    }
  }

  /** Returns the connection that holds the locks. */
  private Connection lock(int... shards) throws SQLException {
    Connection locker = TestSchemas.connect(url);
    try (Statement statement = locker.createStatement()) {
      for (String table : List.of("mq_row", "mq_group", "mq_hold", "mq_schema")) {
        for (int shard : shards) {
          statement.execute("lock table %s_%s.%s".formatted(schema, shard, table));
        }
      }
    }
    return locker;
  }
}
