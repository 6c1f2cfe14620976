package io.escrowmq.rehearsal;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.drills.Drill;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Checks;
import io.escrowmq.rehearsal.site.DatabasePair;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.RecoveryEvents;
import io.escrowmq.rehearsal.site.Site;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Runs drills on a site under load, and checks that the tables have aged. */
final class Rehearsal {
  private static final int RETENTION_PERIODS = 3;

  private final Site site;
  private final Load load;
  private final Instant start = Instant.now();

  Rehearsal(Site site, Load load) {
    this.site = site;
    this.load = load;
  }

  void run(List<Drill> drills) throws Exception {
    List<Drill> routine = drills.stream().filter(drill -> !drill.isRecovery()).toList();
    List<Drill> recoveries = drills.stream().filter(Drill::isRecovery).toList();
    if (!routine.isEmpty()) {
      runWithShortRetention(routine);
      if (!recoveries.isEmpty()) {
        Progress.heading("Returning to the guide's retention");
        site.restoreDocumentedRetention();
      }
    }
    runEach(recoveries);
  }

  private void runEach(List<Drill> drills) throws Exception {
    for (Drill drill : drills) {
      Progress.heading("Drill " + drill.name());
      load.awaitProgress();
      drill.run(site, load);
      verify();
    }
  }

  private void runWithShortRetention(List<Drill> drills) throws Exception {
    // A shard that a drill adds gets too little traffic to age.
    List<String> loadedSchemas = site.database().shardSchemas();
    runEach(drills);
    Progress.heading("Exports and retention");
    site.servers().first().follow("export-records");
    awaitAgedTables(loadedSchemas);
    verify();
  }

  private void verify() throws Exception {
    site.awaitHealthy();
    load.awaitProgress();
    load.recount();
    new RecoveryEvents(site).requireNone();
    site.servers().requireNoUrgentFinding();
    site.servers().first().follow("check-cluster");
  }

  private void awaitAgedTables(List<String> schemas) throws Exception {
    Duration retention = site.substitutions().retention();
    Checks.runUntil(
        start.plus(retention.multipliedBy(RETENTION_PERIODS)),
        "to complete " + RETENTION_PERIODS + " retention periods");
    long expiredMs = Instant.now().minus(retention.multipliedBy(2)).toEpochMilli();
    DatabasePair database = site.database();
    for (String schema : schemas) {
      String oldestMessage = "select coalesce(min(born_ms), 0) from " + schema + ".mq_message";
      String oldestDecision = "select coalesce(min(decided_ms), 0) from " + schema + ".mq_decision";
      await(
          schema + ": only the messages and decisions of the last two periods remain",
          () ->
              database.number(oldestMessage) > expiredMs
                  && database.number(oldestDecision) > expiredMs);
      database.product().awaitReclaimedSpace(database.primary(), schema);
    }
  }
}
