package io.escrowmq.crash;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Runs two servers on an Apache Ignite cluster. Odd rounds kill the Ignite nodes in turn, and even
 * rounds kill a server.
 */
final class IgniteFaults implements ClusterCampaign.Faults {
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
}
