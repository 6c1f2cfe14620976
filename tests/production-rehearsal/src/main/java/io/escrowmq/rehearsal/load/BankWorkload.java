package io.escrowmq.rehearsal.load;

import io.escrowmq.rehearsal.bank.CreditSteps;
import io.escrowmq.rehearsal.bank.CustomerTraffic;
import io.escrowmq.rehearsal.bank.DebitSteps;
import io.escrowmq.rehearsal.bank.SagaEvent;
import io.escrowmq.rehearsal.site.Cleanup;
import io.escrowmq.rehearsal.site.Site;
import io.escrowmq.samples.springbank.credit.CreditBank;
import io.escrowmq.samples.springbank.debit.DebitBank;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;

/** Two Spring banks, which move money with the outbox and with a saga. */
final class BankWorkload implements Workload {
  private static final int MIN_NEW_TRANSFERS = 20;

  private final BankApplication debit;
  private final BankApplication credit;
  private final long initialCents;

  BankWorkload(Site site, Cleanup cleanup) throws Exception {
    Function<String, String> urls = site.database().product().startForApplications(cleanup);
    debit =
        BankApplication.start(
            site,
            "debit-bank",
            DebitBank.class,
            List.of(CustomerTraffic.class, DebitSteps.class),
            urls.apply("debit_bank"),
            cleanup);
    credit =
        BankApplication.start(
            site,
            "credit-bank",
            CreditBank.class,
            List.of(CreditSteps.class),
            urls.apply("credit_bank"),
            cleanup);
    debit.awaitStart();
    credit.awaitStart();
    initialCents = debit.cents() + credit.cents();
  }

  @Override
  public String name() {
    return "transfers and sagas";
  }

  @Override
  public void resume() {
    debit.database().sql("update branch set is_open = true").update();
  }

  @Override
  public void pause() {
    debit.database().sql("update branch set is_open = false").update();
  }

  /** Returns a condition that holds once the debit bank has committed further transfers. */
  BooleanSupplier commitsFromNow() {
    long target = debit.transferCount() + MIN_NEW_TRANSFERS;
    return () -> debit.transferCount() >= target;
  }

  @Override
  public BooleanSupplier progressFromNow() {
    long transfers = debit.transferCount() + MIN_NEW_TRANSFERS;
    long valid = debit.count(SagaEvent.STARTED);
    long invalid = debit.count(SagaEvent.STARTED_INVALID);
    return () ->
        credit.transferCount() >= transfers
            && debit.count(SagaEvent.COMPLETED) > valid
            && debit.count(SagaEvent.UNDONE) > invalid;
  }

  @Override
  public List<Recount> recount() {
    return List.of(
        BankRecount.money(initialCents, debit.cents() + credit.cents()),
        BankRecount.transfers(debit.transfers(), credit.transfers()),
        BankRecount.sagas(
            Stream.concat(debit.sagaEvents().stream(), credit.sagaEvents().stream()).toList()));
  }
}
