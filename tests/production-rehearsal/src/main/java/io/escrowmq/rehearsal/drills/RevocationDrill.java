package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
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
      requireLogin(site, servers.machines(), probe, true);
      Machine victim =
          servers.without(servers.first()).stream()
              .filter(server -> !brokers.getFirst().startsWith(server.address() + ":"))
              .findFirst()
              .orElseThrow();

      victim.kill();
      Progress.print(servers.first().follow("revoke-user"));
      require("an open connection refuses the user", !probe.accepts(0));
      requireLogin(site, servers.without(victim), probe, false);
      load.awaitProgress();
      victim.follow("restart-server");
      requireLogin(site, servers.machines(), probe, false);
    }
  }

  private static void requireLogin(
      Site site, List<Machine> running, ShardProbe probe, boolean accepted) throws Exception {
    site.servers().awaitServedBy(running);
    String claim = accepted ? " accepts the user" : " refuses the user";
    for (Machine server : running) {
      int status =
          site.servers().getAs(USER, probe.secret(), server, "cluster/status").statusCode();
      require(server.name() + claim, status == (accepted ? 200 : 401));
    }
    // Name servers do not tell a deleted user where a shard has moved, so each broker is asked.
    for (String broker : site.servers().brokerAddresses()) {
      try (EscrowClient client = site.connect(broker, USER, probe.secret())) {
        require("the broker at " + broker + claim, logsIn(client) == accepted);
      }
    }
  }

  private static boolean logsIn(EscrowClient client) {
    try {
      return !new Wire(client).brokers(USER).isEmpty();
    } catch (ClientException e) {
      if (e.kind() != ClientException.Kind.REFUSED) {
        throw e;
      }
      return false;
    }
  }
}
