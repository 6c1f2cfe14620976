package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.BankWorkload;
import io.escrowmq.rehearsal.load.LedgerMark;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Checks;
import io.escrowmq.rehearsal.site.DatabasePair;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.RecoveryEvents;
import io.escrowmq.rehearsal.site.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import tools.jackson.databind.JsonNode;

/**
 * Loses all servers and primaries, promotes standbys that are 30 s behind, and installs new servers
 * under the same host names.
 */
final class LostSiteDrill implements Drill {
  private static final Duration LAG = Duration.ofSeconds(30);
  private static final int MIN_UNCREDITED = 20;

  @Override
  public String name() {
    return "lose-site";
  }

  @Override
  public boolean isRecovery() {
    return true;
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    List<DatabasePair> databases = site.databases();
    List<LedgerMark> marks = load.markLedgers();
    for (DatabasePair database : databases) {
      database.product().interruptReplication(database.primary(), database.standby());
    }
    Instant end = Instant.now().plus(LAG);
    load.awaitProgress();
    // Without a backlog, the banks would agree even if no relay sent again. The pauses are lost
    // with the site.
    site.servers().setPaused("credit-bank", true);
    site.servers().setPaused("standing-orders", true);
    await("payments wait in the brokers", () -> uncredited(load.banks()) >= MIN_UNCREDITED);
    Checks.runUntil(end, "while the standby falls behind");

    for (DatabasePair database : databases) {
      database.primary().kill();
    }
    for (Machine server : site.servers().machines()) {
      server.kill();
      server.run("rm -r var/lib/escrowmq; mkdir var/lib/escrowmq");
    }
    load.awaitOutboxCommits();
    long lost = uncredited(load.banks());
    require("uncredited payments of each kind are lost: at least " + lost, lost > 0);

    for (DatabasePair database : databases) {
      database.standby().follow("promote-standby");
      database.exchangeRoles();
    }
    for (LedgerMark mark : marks) {
      mark.rewindTo(databases, List.of());
    }
    site.servers().start(site.authority());
    load.awaitProgress();
    load.recountAfterRewind();

    RecoveryEvents events = new RecoveryEvents(site);
    events.awaitResent(lost);
    List<JsonNode> rewinds =
        events.awaitAll("BROKER_REWOUND", "needs no person", RecoveryEvents::needsNoPerson);
    require(
        "all shards and clients report one event for each database",
        rewinds.size() == databases.size());
    events.close(rewinds);
    for (DatabasePair database : databases) {
      database.standby().follow("discard-primary");
      database.createStandby();
    }
  }

  /**
   * Counts the transfers or the standing orders that only the brokers have, whichever are fewer.
   */
  private static long uncredited(BankWorkload banks) {
    return Math.min(
        banks.debit().relayed("transfer", "transfers") - banks.credit().rows("transfer"),
        banks.debit().relayed("booking", "standing-orders") - banks.credit().rows("booking"));
  }
}
