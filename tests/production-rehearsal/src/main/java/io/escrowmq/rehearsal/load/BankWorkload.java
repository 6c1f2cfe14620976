package io.escrowmq.rehearsal.load;

import io.escrowmq.rehearsal.bank.SagaEvent;
import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.Site;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Three Spring services, which move money with the outbox and with a saga. */
public final class BankWorkload implements Workload {
  private static final int MIN_NEW_TRANSFERS = 20;

  private final Site site;
  private final BankLauncher launcher;
  private final BankDatabase debit;
  private final BankDatabase credit;
  private final BankDatabase ledger;
  private final long initialCents;
  private List<BankApplication> applications;

  BankWorkload(Site site, Cleanup cleanup) throws Exception {
    this.site = site;
    launcher = new BankLauncher(site, cleanup);
    for (BankService service : BankService.values()) {
      site.applicationDatabases().create(service.database(), service.tables());
    }
    applications = startApplications();
    debit = launcher.connect(BankService.DEBIT_BANK.database());
    credit = launcher.connect(BankService.CREDIT_BANK.database());
    ledger = launcher.connect(BankService.GENERAL_LEDGER.database());
    initialCents = debit.cents() + credit.cents();
  }

  private List<BankApplication> startApplications() throws Exception {
    return launcher.startAll(
        site.applications(), service -> site.applicationDatabases().url(service.database()));
  }

  public void stop(BankService service) {
    applicationOf(service).process().close();
  }

  /** Starts a stopped service with further command-line options, and waits for the service. */
  public void start(BankService service, String... options) throws Exception {
    BankApplication started =
        launcher.start(
            service,
            site.applications(),
            site.applicationDatabases().url(service.database()),
            options);
    applications.set(applications.indexOf(applicationOf(service)), started);
    started.awaitStart();
  }

  private BankApplication applicationOf(BankService service) {
    return applications.stream()
        .filter(it -> it.name().startsWith(service.applicationName()))
        .findFirst()
        .orElseThrow();
  }

  public BankLauncher launcher() {
    return launcher;
  }

  public BankDatabase debit() {
    return debit;
  }

  public BankDatabase credit() {
    return credit;
  }

  public BankDatabase ledger() {
    return ledger;
  }

  @Override
  public String name() {
    return "transfers, standing orders and sagas";
  }

  @Override
  public void resume() {
    debit.setOpen(true);
  }

  @Override
  public void pause() {
    debit.setOpen(false);
  }

  /** Returns a condition that holds once the debit bank has committed further transfers. */
  BooleanSupplier commitsFromNow() {
    long target = debit.transferCount() + MIN_NEW_TRANSFERS;
    return () -> debit.transferCount() >= target;
  }

  @Override
  public BooleanSupplier progressFromNow() {
    long transfers = debit.transferCount() + MIN_NEW_TRANSFERS;
    long orders = debit.rows("booking");
    long valid = debit.count(SagaEvent.STARTED);
    long invalid = debit.count(SagaEvent.STARTED_INVALID);
    return () ->
        credit.transferCount() >= transfers
            && ledger.rows("booking") > orders
            && debit.count(SagaEvent.COMPLETED) > valid
            && debit.count(SagaEvent.UNDONE) > invalid;
  }

  @Override
  public List<Recount> recount() {
    return List.of(
        BankRecount.money(initialCents, debit.cents() + credit.cents()),
        BankRecount.transfers(debit.transfers(), credit.transfers()),
        BankRecount.orders("standing orders", debit.standingOrders(), credit.standingOrders()),
        BankRecount.orders("ledger entries", debit.standingOrders(), ledger.standingOrders()),
        BankRecount.sagas(
            Stream.concat(debit.sagaEvents().stream(), credit.sagaEvents().stream()).toList()));
  }
}
