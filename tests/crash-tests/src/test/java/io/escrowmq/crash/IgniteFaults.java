package io.escrowmq.crash;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import tools.jackson.databind.json.JsonMapper;

/**
 * Runs two servers on an Apache Ignite cluster. Odd rounds kill the Ignite nodes in turn, and even
 * rounds kill a server.
 */
final class IgniteFaults implements ClusterCampaign.Faults {
  /** A few seconds of the load. */
  private static final int MAX_LAG_ROWS = 100;

  private final DevIgnite ignite;
  private int rounds;

  IgniteFaults(DevIgnite ignite) {
    this.ignite = ignite;
  }

  @Override
  public ServerProcess start(int server, Path directory) {
    return ClusterServers.start(
        directory, "ignite", ignite.serverSettings("campaign"), ClusterCampaign.SHARDS);
  }

  @Override
  public long sendPauseMs() {
    return 200;
  }

  @Override
  public String strike(Random random, List<ServerProcess> servers, Consumer<String> goesOn) {
    String fault;
    if (++rounds % 2 == 1) {
      int node = rounds / 2 % ignite.size();
      fault = "kill of Ignite node " + node;
      awaitReplicasInSync();
      ignite.kill(node);
      goesOn.accept(fault);
      ignite.restart(node);
    } else {
      int server = random.nextInt(servers.size());
      fault = "kill of server " + server;
      servers.get(server).kill();
      goesOn.accept(fault);
      servers.get(server).restart();
    }
    ClusterServers.awaitShared(servers.getFirst(), servers.getLast());
    return fault;
  }

  /**
   * A restarted node joins before its replicas have applied the log. A kill during that time would
   * leave one working replica of three.
   */
  private void awaitReplicasInSync() {
    Awaitility.await("Ignite's replicas to catch up")
        .atMost(Duration.ofMinutes(3))
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .until(
            this::healthyRowsByNode,
            rows ->
                rows.size() == ignite.size()
                    && Collections.max(rows.values()) - Collections.min(rows.values())
                        <= MAX_LAG_ROWS);
  }

  private Map<String, Long> healthyRowsByNode() throws IOException {
    URI states =
        URI.create(
            ignite.managementUrls().split(",", -1)[0] + "/management/v1/recovery/zone/state/local");
    try (InputStream body = states.toURL().openStream()) {
      return JsonMapper.shared()
          .readTree(body)
          .path("states")
          .valueStream()
          .filter(replica -> replica.path("zoneName").asString().equals("ESCROWMQ"))
          .filter(replica -> replica.path("state").asString().equals("HEALTHY"))
          .collect(
              Collectors.toMap(
                  replica -> replica.path("nodeName").asString(),
                  replica -> replica.path("estimatedRows").asLong(),
                  Long::sum));
    }
  }
}
