package io.escrowmq.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.postgres.DevPostgres;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server whose name has the form of release 1.1.0 stands for a server of that release. */
final class OutdatedServerIT {
  private static final String OUTDATED = "old/0123456789";
  private static final String REFUSAL = OUTDATED + " runs a release before 1.2.0";
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void anOutdatedServerIsReportedAndStopsEveryStartUntilItIsStopped(@TempDir Path directory) {
    try (DevPostgres postgres = DevPostgres.start(Map.of());
        PostgresCluster cluster = new PostgresCluster(directory, postgres.url("mq"), 1)) {
      ClusterServer running = cluster.start();
      ClusterServer outdated = cluster.start(OUTDATED);

      await()
          .atMost(TIMEOUT)
          .untilAsserted(() -> assertThat(running.health().reason()).contains(REFUSAL));
      assertThat(running.isReady()).isTrue();
      assertThatThrownBy(cluster::start)
          .hasMessageContaining(REFUSAL)
          .isInstanceOfSatisfying(
              NodeStartException.class,
              it -> assertThat(it.remedy()).contains("Stop all servers for this upgrade"));

      outdated.close();
      ClusterServer started = cluster.start();
      await().atMost(TIMEOUT).until(() -> started.health().reason().isEmpty());
    }
  }
}
