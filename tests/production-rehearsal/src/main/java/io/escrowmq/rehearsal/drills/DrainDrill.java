package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;

/** Drains and restarts each server in turn, as an operator whose user is stored in the cluster. */
final class DrainDrill implements Drill {

  @Override
  public String name() {
    return "drain-servers";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    List<String> _ = load.statements().takeFailedSends();
    for (Machine server : site.servers().machines()) {
      server.follow("drain-server");
      site.servers().awaitServedBy(site.servers().without(server));
      try (EscrowClient client =
          site.connect(List.of(server), "cards", site.secrets().value("CARDS_SECRET"))) {
        require(
            "the drained server gives an application the whole route",
            new Wire(client).brokers("card-events").size() == 3);
      }
      server.follow("restart-server");
      site.awaitHealthy();
      load.awaitProgress();
    }
    List<String> failures = load.statements().takeFailedSends();
    require("no send of the light client has failed " + failures, failures.isEmpty());
  }
}
