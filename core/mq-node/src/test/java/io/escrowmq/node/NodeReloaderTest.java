package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.links.connector.SiteSettings;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeReloaderTest {

  @TempDir private Path directory;

  @Test
  void aNodeWhoseDatabaseWentBackIsReplacedOnTheSamePorts() throws Exception {
    String url = "jdbc:h2:file:" + directory.resolve("database");
    EscrowNode first = EscrowNode.start(settings(url));
    Map<String, InetSocketAddress> endpoints = first.endpoints();
    AtomicInteger starts = new AtomicInteger();
    try (NodeReloader reloader =
        NodeReloader.watch(
            first,
            settings -> {
              if (starts.incrementAndGet() == 1) {
                throw new IllegalStateException("the database is away again");
              }
              return EscrowNode.start(settings);
            })) {
      SampleSend.send(first.broker()).get(60, TimeUnit.SECONDS);
      loseAllMessages(url);

      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> reloader.node().filter(node -> !node.equals(first)).isPresent());

      EscrowNode second = reloader.node().orElseThrow();
      assertThat(second.endpoints()).isEqualTo(endpoints);
      assertThat(second.statistics()).containsEntry("broker-store-rewind-lost-messages", 1L);
      SampleSend.send(second.broker()).get(60, TimeUnit.SECONDS);
      assertThat(second.broker().offsets().bounds(new QueueId(SampleSend.TOPIC, 0)).max())
          .isEqualTo(1);
    }
  }

  private NodeSettings settings(String url) {
    NodeSettings defaults = NodeSettings.defaults(directory.resolve("jdbc"));
    return new NodeSettings(
        defaults.bindAddress(),
        defaults.advertisedAddress(),
        "jdbc",
        defaults.storage().withOptions(Map.of("url", url)),
        defaults.broker(),
        defaults.moreBrokerNames(),
        Map.of("remoting", Map.of("name-server-port", "0", "port", "0", "vip-port", "false")),
        defaults.shutdownGrace(),
        SiteSettings.DEFAULT,
        Optional.empty());
  }

  private static void loseAllMessages(String url) throws Exception {
    try (Connection connection = DriverManager.getConnection(url, "sa", "");
        Statement statement = connection.createStatement()) {
      statement.execute(
          "set exclusive 2; delete from mq_group where last_position > 0; delete from mq_message;"
              + " delete from mq_message_key; delete from mq_queue; set exclusive 0");
    }
  }
}
