package io.escrowmq.rehearsal.drills;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Site;
import java.util.ArrayList;
import java.util.List;

/** Kills a server, lets the other two carry the load, and restarts the server. */
final class ServerKillDrill implements Drill {
  @Override
  public String name() {
    return "kill-server";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    List<Machine> survivors = new ArrayList<>(site.servers().machines());
    Machine victim = survivors.removeFirst();
    victim.kill();
    site.servers().awaitServedBy(survivors);
    load.awaitProgress();
    victim.follow("restart-server");
  }
}
