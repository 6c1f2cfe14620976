package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.BankService;
import io.escrowmq.rehearsal.load.BankWorkload;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.ApplicationDatabases;
import io.escrowmq.rehearsal.site.RecoveryEvents;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;

/** Restores the database of the running debit bank, and books the lost debits from the export. */
final class SenderRestoreDrill implements Drill {
  private static final int MIN_LOST_ORDERS = 20;

  @Override
  public String name() {
    return "restore-sender";
  }

  @Override
  public boolean isRecovery() {
    return true;
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    ApplicationDatabases databases = site.applicationDatabases();
    String name = BankService.DEBIT_BANK.database();
    BankWorkload banks = load.banks();
    // The start of a saga would be a listed message that is not a credit.
    banks.debit().setStartsSagas(false);
    load.recount();
    load.awaitOutboxCommits();
    databases.backUp(name);
    long target = banks.debit().rows("booking") + MIN_LOST_ORDERS;
    await(
        "payments that the backup lacks are credited",
        () -> banks.credit().rows("booking") >= target);

    databases.disconnect(name);
    databases.restore(name);
    databases.admit(name);
    banks.debit().setStartsSagas(true);
    load.awaitProgress();

    RecoveryEvents events = new RecoveryEvents(site);
    List<JsonNode> rewinds =
        events.awaitAll(
            "SENDER_REWOUND",
            "counts the credits without a debit",
            event ->
                event.required("unresolvedMessages").asInt() == creditsWithoutDebit(banks).size());
    require("all shards report one event", rewinds.size() == 1);
    List<String> exported = events.exportKeys(rewinds.getFirst());
    require("debits are lost: " + exported.size(), exported.size() >= MIN_LOST_ORDERS);
    require(
        "the export lists exactly the credits without a debit",
        exported.equals(creditsWithoutDebit(banks)));
    banks.debit().reconcile(exported, banks.credit());
    events.close(rewinds);

    // The bank's idle listeners may have lost checkpoints.
    List<JsonNode> listeners = events.ofKind("RECEIVER_REWOUND");
    require(
        "the listeners need no person", listeners.stream().allMatch(RecoveryEvents::needsNoPerson));
    events.close(listeners);
  }

  /** Reads the credits first, so that a new payment never counts. */
  private static List<String> creditsWithoutDebit(BankWorkload banks) {
    Set<String> ids = new TreeSet<>(banks.credit().paymentIds());
    ids.removeAll(banks.debit().paymentIds());
    return List.copyOf(ids);
  }
}
