package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.ServerCluster;
import io.escrowmq.rehearsal.site.Site;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Updates each server from the previous release, whose shards differ in a permission and a topic.
 */
final class RollingUpdateDrill implements Drill {
  private static final String DIFFERENCE = "BROKERS_DIFFER";

  private final Path tree;

  RollingUpdateDrill(Path tree) {
    this.tree = tree;
  }

  @Override
  public String name() {
    return "rolling-update";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    ServerCluster servers = site.servers();
    try (ShardProbe probe = new ShardProbe(site, "branch")) {
      servers
          .first()
          .run(
              """
              mq acl delete branch Topic:branch --broker escrowmq-1
              mq topic update card-reminders --queues 3 --broker escrowmq-2 --yes
              """);
      requireDifferences(servers, probe);
      for (Machine server : servers.machines()) {
        servers.installVersion(server, tree);
        server.follow("restart-server");
        site.awaitHealthy();
        load.awaitProgress();
      }
      await("both differences are reported", () -> findings(servers, DIFFERENCE).size() == 2);
      requireDifferences(servers, probe);
      // RESOLVE
    }
  }

  @Override
  public boolean beginsOnRelease() {
    return true;
  }

  private static void requireDifferences(ServerCluster servers, ShardProbe probe) throws Exception {
    require("only shard 1 refuses the user", probe.acceptingShards().equals(List.of(0, 2)));
    List<Integer> queues = new ArrayList<>();
    for (int shard = 0; shard < 3; shard++) {
      queues.add(
          servers
              .get(servers.first(), "topics/card-reminders?broker=escrowmq-" + shard)
              .findValue("writeQueues")
              .asInt());
    }
    require("only shard 2 has a third queue", queues.equals(List.of(2, 2, 3)));
  }

  private static List<JsonNode> findings(ServerCluster servers, String code) throws Exception {
    return servers
        .get(servers.first(), "overview")
        .required("findings")
        .valueStream()
        .filter(finding -> finding.required("code").asString().equals(code))
        .toList();
  }
}
