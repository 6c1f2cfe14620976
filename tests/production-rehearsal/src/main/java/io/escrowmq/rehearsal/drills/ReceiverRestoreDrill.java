package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.BankDatabase;
import io.escrowmq.rehearsal.load.BankService;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.ApplicationDatabases;
import io.escrowmq.rehearsal.site.RecoveryEvents;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;

/** Restores the database of the running credit bank, which is the second of three services. */
final class ReceiverRestoreDrill implements Drill {
  private static final List<String> TABLES = List.of("transfer", "booking", "saga_event");

  @Override
  public String name() {
    return "restore-receiver";
  }

  @Override
  public boolean isRecovery() {
    return true;
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    ApplicationDatabases databases = site.applicationDatabases();
    String name = BankService.CREDIT_BANK.database();
    BankDatabase credit = load.banks().credit();
    databases.backUp(name);
    load.awaitProgress();
    // After the recount, the brokers have the acknowledgements, so no ordinary redelivery repairs
    // the loss.
    List<Long> acknowledged = TABLES.stream().map(credit::rows).toList();
    load.recount();
    load.awaitProgress();

    databases.disconnect(name);
    databases.restore(name);
    for (int i = 0; i < TABLES.size(); i++) {
      long lost = acknowledged.get(i) - credit.rows(TABLES.get(i));
      require("the table " + TABLES.get(i) + " has lost acknowledged rows: " + lost, lost > 0);
    }
    require(
        "the third service has booked lost orders",
        load.banks().ledger().rows("booking") > credit.rows("booking"));
    databases.admit(name);
    load.awaitProgress();
    load.recount();

    RecoveryEvents events = new RecoveryEvents(site);
    for (String kind : List.of("RECEIVER_REWOUND", "SENDER_REWOUND")) {
      events.close(events.awaitAll(kind, "needs no person", RecoveryEvents::needsNoPerson));
    }
  }
}
