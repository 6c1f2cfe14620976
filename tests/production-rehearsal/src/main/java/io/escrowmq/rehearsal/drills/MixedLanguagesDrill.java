package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.partners.PartnerBank;
import io.escrowmq.rehearsal.partners.PartnerDatabase;
import io.escrowmq.rehearsal.partners.PartnerNetwork;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Banks in Python, Node.js and Spring pay each other and share sagas. Each of three rounds kills a
 * server, the Spring bank, and each other bank four times.
 */
final class MixedLanguagesDrill implements Drill {
  private final Path tree;
  private int kills;

  MixedLanguagesDrill(Path tree) {
    this.tree = tree;
  }

  @Override
  public String name() {
    return "mix-languages";
  }

  @Override
  public boolean isRecovery() {
    return true;
  }

  @Override
  public boolean mustBeLast() {
    return true;
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    load.pause();
    PartnerNetwork banks = load.addPartners(tree);
    banks.awaitProgress();
    for (Machine server : site.servers().machines()) {
      runRound(site, server, banks);
    }
    banks.finishOrders();
    // This also waits for redeliveries to the partner banks, which could still repeat an effect.
    load.recount();
    banks.recount();
  }

  private void runRound(Site site, Machine server, PartnerNetwork banks) throws Exception {
    List<PartnerBank> samples = List.of(PartnerBank.PYTHON, PartnerBank.NODE);
    for (PartnerBank bank : samples) {
      killBeforeAcknowledgement(site.loadBalancer(), banks, bank);
    }
    for (PartnerBank bank : PartnerBank.values()) {
      banks.awaitWork(bank);
      banks.database(bank).blockTransactions();
      kill(banks, bank, "before its commits");
      banks.database(bank).unblockTransactions();
    }
    server.kill();
    reportKill(server.name());
    for (PartnerBank bank : samples) {
      banks.awaitWork(bank);
      kill(banks, bank, "while a server is down");
    }
    site.servers().awaitServedBy(site.servers().without(server));
    server.follow("restart-server");
    for (PartnerBank bank : samples) {
      banks.awaitWork(bank);
      kill(banks, bank, "while a server starts");
    }
    site.awaitHealthy();
    banks.awaitProgress();
  }

  /** Forces duplicates: the bank commits while the load balancer is down. */
  private void killBeforeAcknowledgement(Machine balancer, PartnerNetwork banks, PartnerBank bank)
      throws Exception {
    PartnerDatabase database = banks.database(bank);
    database.blockTransactions();
    long credits = database.credits();
    balancer.kill();
    database.unblockTransactions();
    await(bank.id() + " commits a credit", () -> database.credits() > credits);
    kill(banks, bank, "between commit and acknowledgement");
    balancer.follow("start-load-balancer");
  }

  private void kill(PartnerNetwork banks, PartnerBank bank, String moment) throws IOException {
    banks.killAndRestart(bank);
    reportKill(bank.id() + ", " + moment);
  }

  private void reportKill(String victim) {
    kills++;
    Progress.print("kill " + kills + ": " + victim);
  }
}
