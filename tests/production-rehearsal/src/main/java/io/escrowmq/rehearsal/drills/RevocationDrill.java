package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.ServerCluster;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;

/** Deletes a connected user while a server is down and its shard awaits the takeover. */
final class RevocationDrill implements Drill {
  private static final String USER = "partner";

  @Override
  public String name() {
    return "revoke-user";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    ServerCluster servers = site.servers();
    try (ShardProbe probe = new ShardProbe(site, USER)) {
      List<String> brokers = servers.brokerAddresses();
      require("every shard accepts the user", probe.acceptingShards().size() == brokers.size());
      requireLogin(servers, servers.machines(), probe, 200);
      Machine victim =
          servers.without(servers.first()).stream()
              .filter(server -> !brokers.getFirst().startsWith(server.address() + ":"))
              .findFirst()
              .orElseThrow();

      victim.kill();
      Progress.print(servers.first().follow("revoke-user"));
      requireRevoked(servers, servers.without(victim), probe);
      load.awaitProgress();
      victim.follow("restart-server");
      requireRevoked(servers, servers.machines(), probe);
    }
  }

  private static void requireRevoked(ServerCluster servers, List<Machine> running, ShardProbe probe)
      throws Exception {
    servers.awaitServedBy(running);
    require("no shard accepts the user", probe.acceptingShards().isEmpty());
    requireLogin(servers, running, probe, 401);
  }

  private static void requireLogin(
      ServerCluster servers, List<Machine> running, ShardProbe probe, int status) throws Exception {
    for (Machine server : running) {
      require(
          server.name() + " responds to the user with " + status,
          servers.getAs(USER, probe.secret(), server, "cluster/status").statusCode() == status);
    }
  }
}
