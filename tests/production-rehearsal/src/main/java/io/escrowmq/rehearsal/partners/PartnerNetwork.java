package io.escrowmq.rehearsal.partners;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.Progress;
import io.escrowmq.rehearsal.site.RehearsalFailure;
import io.escrowmq.rehearsal.site.Site;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The running partner banks with their customers. Not thread-safe. */
public final class PartnerNetwork {
  private static final int MAX_PRINTED_VIOLATIONS = 10;

  private final Site site;
  private final Cleanup cleanup;
  private final PartnerInstallation installation;
  private final OrderLedger ledger = new OrderLedger();
  private final Map<PartnerBank, PartnerDatabase> databases = new EnumMap<>(PartnerBank.class);
  private final Map<PartnerBank, PartnerProcess> processes = new EnumMap<>(PartnerBank.class);
  private final long initialCents;

  /** Installs and starts the banks of a source tree. */
  public PartnerNetwork(Path tree, Site site, Cleanup cleanup) throws Exception {
    this.site = site;
    this.cleanup = cleanup;
    installation = new PartnerInstallation(tree, site);
    installation.install();
    for (PartnerBank bank : PartnerBank.values()) {
      databases.put(bank, new PartnerDatabase(bank, site, cleanup));
    }
    initialCents = cents();
    for (PartnerBank bank : PartnerBank.values()) {
      start(bank);
    }
  }

  public PartnerDatabase database(PartnerBank bank) {
    return Objects.requireNonNull(databases.get(bank));
  }

  private PartnerProcess process(PartnerBank bank) {
    return Objects.requireNonNull(processes.get(bank));
  }

  private void start(PartnerBank bank) throws IOException {
    Path log = site.applications().path(bank.id() + ".log");
    PartnerProcess process = new PartnerProcess(bank, installation.launch(bank), ledger, log);
    cleanup.<AutoCloseable>add(process::kill);
    processes.put(bank, process);
    process.startOrders();
  }

  /** Kills a bank with SIGKILL, and starts the bank again without waiting. */
  public void killAndRestart(PartnerBank bank) throws IOException {
    process(bank).requireWorking();
    process(bank).kill();
    start(bank);
  }

  /** Waits until a bank has accepted an order, and has credited a further transfer. */
  public void awaitWork(PartnerBank bank) throws Exception {
    long credits = database(bank).credits();
    await(
        bank.id() + " pays and credits",
        () -> process(bank).acceptedOrders() > 0 && database(bank).credits() > credits);
  }

  /** Waits for new orders of every kind in each bank, and for all effects up to these orders. */
  public void awaitProgress() throws Exception {
    Map<PartnerBank, Integer> targets = new EnumMap<>(PartnerBank.class);
    processes.forEach(
        (bank, it) -> targets.put(bank, it.acceptedOrders() + OrderLedger.CYCLE_LENGTH));
    await(
        "each bank accepts payments and sagas",
        () ->
            targets.entrySet().stream()
                .allMatch(
                    target -> process(target.getKey()).acceptedOrders() >= target.getValue()));
    Set<LedgerEntry> due = ledger.dueEffects();
    await(
        "these payments and sagas have ended",
        () -> Set.copyOf(checkedRows()).containsAll(due),
        this::describeBacklog);
  }

  /** Stops the customers, and waits for the effects of all orders. */
  public void finishOrders() throws Exception {
    processes.values().forEach(PartnerProcess::stopOrders);
    await(
        "all payments and sagas have ended",
        () ->
            processes.values().stream().allMatch(PartnerProcess::isIdle)
                && outboxRows() == 0
                && ledger.missing(checkedRows()).isEmpty(),
        this::describeBacklog);
  }

  /** Fails unless the recount is exact. No message may be in flight. */
  public void recount() {
    List<LedgerEntry> rows = checkedRows();
    Progress.print("  " + totals(rows));
    require("each order took effect once, and in its key's order", ledger.missing(rows).isEmpty());
    require("the partner banks still have " + initialCents + " cents", cents() == initialCents);
  }

  /** Reads all effects, and fails at once after a fault that no later message can correct. */
  private List<LedgerEntry> checkedRows() {
    processes.values().forEach(PartnerProcess::requireWorking);
    List<LedgerEntry> rows = databases.values().stream().flatMap(PartnerDatabase::effects).toList();
    List<String> violations = ledger.violations(rows);
    if (!violations.isEmpty()) {
      throw new RehearsalFailure(
          violations.stream()
              .limit(MAX_PRINTED_VIOLATIONS)
              .collect(Collectors.joining("\n  ", violations.size() + " rows are wrong:\n  ", "")));
    }
    return rows;
  }

  private String describeBacklog() {
    List<LedgerEntry> missing = ledger.missing(checkedRows());
    return "; %s outbox rows, missing %s, first %s"
        .formatted(outboxRows(), totals(missing), missing.stream().limit(1).toList());
  }

  private static Map<PartnerBank, Map<LedgerEntry.Kind, Long>> totals(List<LedgerEntry> rows) {
    Map<PartnerBank, Map<LedgerEntry.Kind, Long>> totals = new TreeMap<>();
    rows.forEach(row ->
        totals.computeIfAbsent(row.bank(), _ -> new TreeMap<>()).merge(row.kind(), 1L, Long::sum));
    return totals;
  }

  private long outboxRows() {
    return databases.values().stream().mapToLong(PartnerDatabase::outboxRows).sum();
  }

  private long cents() {
    return databases.values().stream().mapToLong(PartnerDatabase::cents).sum();
  }
}
