package io.escrowmq.rehearsal.load;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.partners.PartnerNetwork;
import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.DatabasePair;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** All workloads of the rehearsal. They send continuously, except during a recount. */
public final class Load {
  private static final int MAX_PRINTED_VIOLATIONS = 10;

  private final Site site;
  private final Cleanup cleanup;
  private final BankWorkload banks;
  private final LightWorkload statements;
  private final OfficialWorkload charges;
  private final List<Workload> workloads;

  /** Starts the applications. */
  public Load(Site site, Cleanup cleanup) throws Exception {
    this.site = site;
    this.cleanup = cleanup;
    banks = new BankWorkload(site, cleanup);
    OfficialClients clients = new OfficialClients(site, cleanup);
    statements = cleanup.add(new LightWorkload(site));
    charges =
        cleanup.add(
            new OfficialWorkload(
                "transactions", "card-charges", false, TransactionSender::new, clients));
    workloads =
        List.of(
            banks,
            statements,
            charges,
            cleanup.add(
                new OfficialWorkload(
                    "ordered messages", "card-events", true, MessageSender::ordered, clients)),
            cleanup.add(
                new OfficialWorkload(
                    "delayed messages", "card-reminders", false, MessageSender::delayed, clients)));
    workloads.forEach(Workload::resume);
  }

  /**
   * Waits until every workload has completed new work, and the official client has done so on every
   * shard.
   */
  public void awaitProgress() throws Exception {
    List<BooleanSupplier> conditions = workloads.stream().map(Workload::progressFromNow).toList();
    for (int i = 0; i < workloads.size(); i++) {
      await("new " + workloads.get(i).name() + " arrive", conditions.get(i)::getAsBoolean);
    }
  }

  /** Waits until new transactions of the official client have arrived from each given broker. */
  public void awaitTransactionsFrom(List<String> brokers) throws Exception {
    Supplier<Set<String>> delivering = charges.brokersFromNow();
    await(
        "new transactions arrive from " + brokers,
        () -> delivering.get().containsAll(brokers),
        () -> ", not only from " + delivering.get());
  }

  /** Stops the senders until {@link #resume} or the end of the next recount. */
  public void pause() {
    workloads.forEach(Workload::pause);
  }

  public void resume() {
    workloads.forEach(Workload::resume);
  }

  /** Installs and starts the partner banks, which have a recount of their own. */
  public PartnerNetwork addPartners(Path tree) throws Exception {
    return new PartnerNetwork(tree, site, cleanup);
  }

  public BankWorkload banks() {
    return banks;
  }

  /** Marks the beginning of a period whose messages the store will lose. */
  public List<LedgerMark> markLedgers() {
    return workloads.stream().flatMap(workload -> workload.markLedgers().stream()).toList();
  }

  public LightWorkload statements() {
    return statements;
  }

  /** Waits for new commits of the debit bank, whose outbox needs no broker. */
  public void awaitOutboxCommits() throws Exception {
    await("the debit bank keeps committing transfers", banks.commitsFromNow()::getAsBoolean);
  }

  /**
   * Pauses the senders, lets all messages arrive, and prints the recount. Fails unless the recount
   * is exact.
   */
  public void recount() throws Exception {
    pause();
    try {
      // A held or unread message could still turn out to be a duplicate or a visible rollback.
      await(
          "no message is held, unread or missing",
          () -> isExact() && nothingIsHeld() && nothingIsUnread(),
          this::differences);
    } finally {
      recounts().forEach(Load::print);
    }
    require("the recount is exact", isExact());
    workloads.forEach(Workload::resume);
  }

  /** Re-arms the transactions that a rewind of the store parks, and then recounts. */
  public void recountAfterRewind() throws Exception {
    pause();
    await(
        "the restored transactions are re-armed and decided",
        () -> {
          site.servers().first().follow("rearm-transactions");
          return nothingIsHeld();
        });
    recount();
  }

  private Stream<Recount> recounts() {
    return workloads.stream().flatMap(workload -> workload.recount().stream());
  }

  private String differences() {
    return recounts()
        .filter(recount -> !recount.violations().isEmpty())
        .map(recount ->
            "; %s differ in %s, first: %s"
                .formatted(
                    recount.subject(),
                    recount.violations().size(),
                    recount.violations().getFirst()))
        .collect(Collectors.joining());
  }

  private boolean isExact() {
    return recounts().allMatch(recount -> recount.violations().isEmpty());
  }

  private boolean nothingIsHeld() throws Exception {
    for (DatabasePair database : site.databases()) {
      if (database.countInShards("SHARD.mq_hold") > 0) {
        return false;
      }
    }
    return true;
  }

  private boolean nothingIsUnread() throws IOException, InterruptedException {
    JsonNode list = site.servers().get(site.servers().first(), "groups");
    return list.path("missingBrokers").isEmpty()
        && list.required("groups")
            .valueStream()
            .allMatch(group -> group.required("lag").asLong() == 0);
  }

  private static void print(Recount recount) {
    List<String> violations = recount.violations();
    Progress.print(
        "  %-17s %-6s %s"
            .formatted(
                recount.subject(), violations.isEmpty() ? "exact" : "WRONG", recount.totals()));
    violations.stream()
        .limit(MAX_PRINTED_VIOLATIONS)
        .forEach(violation -> Progress.print("    " + violation));
    if (violations.size() > MAX_PRINTED_VIOLATIONS) {
      Progress.print("    and " + (violations.size() - MAX_PRINTED_VIOLATIONS) + " more");
    }
  }
}
