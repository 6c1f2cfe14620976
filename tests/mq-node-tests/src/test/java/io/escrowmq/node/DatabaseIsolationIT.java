package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.server.process.SimulatedLine;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.placement.PlacementReport;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Shards 0 and 1 are at home, and shard 2 in a second database. Both lines can be cut. */
final class DatabaseIsolationIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final String secondUrl = TestSchemas.freshUrl();
  private SimulatedLine line;
  private SimulatedLine secondLine;
  private PostgresCluster cluster;
  private ClusterServer first;
  private MessageBroker secondBroker;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    String direct = TestSchemas.freshUrl();
    String address = URI.create(direct.substring("jdbc:".length())).getAuthority();
    line = new SimulatedLine(() -> address);
    secondLine = new SimulatedLine(() -> address);
    String homeUrl = direct.replace(address, line.address());
    cluster =
        new PostgresCluster(
            directory,
            Map.of(
                "url",
                homeUrl,
                "databases.second.url",
                secondUrl.replace(address, secondLine.address())),
            2);
    first = cluster.start();
    await().atMost(TIMEOUT).until(() -> first.catalog().image().isActive());
    var _ = first.placement().start(new PlacementChange.AddDatabase("second"));
    var _ = first.placement().start(new PlacementChange.Grow(3, "second"));
    await().atMost(TIMEOUT).until(() -> cluster.served().size() == 3);
    await().atMost(TIMEOUT).until(() -> first.catalog().image().shardCount() == 3);
    var _ = cluster.createTopic(SampleSend.TOPIC);
    awaitSend(2);
    secondBroker = cluster.broker(2);
  }

  @AfterEach
  void stop() {
    line.restore();
    cluster.close();
    line.close();
    secondLine.close();
  }

  @Test
  void aServerStartsAndTakesOverWhileTheHomeDatabaseIsDown() {
    await().atMost(TIMEOUT).until(() -> database(first, 1).bytes() > 0);
    line.cut();
    await().atMost(TIMEOUT).until(() -> first.health().reason().startsWith("database home"));
    assertThat(first.isReady()).isTrue();
    assertThat(SampleSend.send(cluster.broker(2))).succeedsWithin(TIMEOUT);

    ClusterServer second = cluster.start();
    first.close();
    await().atMost(TIMEOUT).until(() -> second.localBroker("broker-2").isPresent());
    awaitSend(2);
    assertThat(second.routes().of(SampleSend.TOPIC)).hasSize(3);
    assertThat(second.health().canSend()).isTrue();
    assertThat(database(second, 0).remedy()).isNotEmpty();
    assertThatThrownBy(() -> second.catalog().refresh()).hasMessageContaining("database home");

    line.restore();
    await().atMost(TIMEOUT).until(() -> second.shards().stream().allMatch(ShardState::isServed));
    awaitSend(0);
    assertThat(database(second, 0).problem()).isEmpty();
  }

  @Test
  @Tag("campaign")
  void aServerStaysOutOfADatabaseWhoseTablesWereMissingUntilItIsRestarted() throws SQLException {
    String schema = TestSchemas.schemaOf(secondUrl);
    TestSchemas.execute(secondUrl, "alter table %s.mq_server rename to dumped".formatted(schema));
    await().atMost(TIMEOUT).until(() -> database(first, 1).remedy().contains("Restart the server"));
    await().atMost(TIMEOUT).until(() -> cluster.served().equals(List.of(0, 1)));
    assertThat(SampleSend.send(cluster.broker(1))).succeedsWithin(TIMEOUT);

    TestSchemas.execute(secondUrl, "alter table %s.dumped rename to mq_server".formatted(schema));
    ClusterServer second = cluster.start();
    await().atMost(TIMEOUT).until(() -> second.localBroker("broker-2").isPresent());
    awaitSend(2);
    assertThat(database(first, 1).problem()).contains("mq_server");
  }

  @Test
  @Tag("campaign")
  void aBrokerThatHasMissedAChangeOfUsersDoesNotServe() {
    secondLine.cut();
    awaitRefusal("database second is unavailable");
    User user = new User("ann", new Secret("secret-of-ann"), User.Type.NORMAL, User.Status.ENABLED);
    var _ = cluster.broker(0).catalog().change(it -> it.put(CatalogKind.USER, "ann", user));
    await().atMost(TIMEOUT).until(() -> first.catalog().image().rows(CatalogKind.USER).size() == 1);

    line.cut();
    secondLine.restore();
    awaitRefusal("users and permissions");
    line.restore();
    awaitSend(2);
  }

  private void awaitRefusal(String reason) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(SampleSend.send(secondBroker))
                .failsWithin(Duration.ofSeconds(1))
                .withThrowableThat()
                .withMessageContaining(reason));
  }

  private void awaitSend(int shard) {
    await()
        .atMost(TIMEOUT)
        .ignoreExceptions()
        .until(() -> SampleSend.send(cluster.broker(shard)).join() != null);
  }

  private static PlacementReport.Database database(ClusterServer server, int index) {
    return server.placement().report().orElseThrow().databases().get(index);
  }
}
