package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.ServerCluster;
import io.escrowmq.rehearsal.site.Site;
import java.nio.file.Path;
import java.util.List;

/** Drains and updates each server of the latest release. */
final class RollingUpdateDrill implements Drill {
  private final Path tree;

  RollingUpdateDrill(Path tree) {
    this.tree = tree;
  }

  @Override
  public String name() {
    return "rolling-update";
  }

  @Override
  public boolean startsFromRelease() {
    return true;
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    ServerCluster servers = site.servers();
    List<String> _ = load.statements().takeFailedSends();
    for (Machine server : servers.machines()) {
      server.follow("drain-server");
      servers.awaitServedBy(servers.without(server));
      servers.installVersion(server, tree);
      server.follow("restart-server");
      site.awaitHealthy();
      load.awaitProgress();
    }
    List<String> failures = load.statements().takeFailedSends();
    require("no send of the light client has failed " + failures, failures.isEmpty());
    servers.first().follow("list-differences");
  }
}
