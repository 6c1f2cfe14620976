package io.escrowmq.samples.travel.wallet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.AnswerOutcome;
import io.escrowmq.saga.Saga;
import io.escrowmq.samples.travel.wallet.Wallet.Payout;
import io.escrowmq.samples.travel.wallet.Wallet.Transfer;
import io.escrowmq.spring.Sagas;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.TestClock;
import io.escrowmq.test.TestSteps;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** The manual's examples, against a server. */
@EscrowTest
@SpringBootTest(
    properties = {"spring.config.name=wallet", "spring.datasource.url=jdbc:h2:mem:wallet"})
@Tag("campaign")
class WalletIT {
  @Autowired Sagas sagas;
  @Autowired Saga<Transfer> transfer;
  @Autowired Saga<Payout> payout;
  @Autowired Approvals approvals;
  @Autowired Provider provider;
  @Autowired JdbcTemplate database;
  @Autowired TransactionTemplate transactions;

  /** A provider that moves the money even when it declines the payment. */
  @TestConfiguration(proxyBeanMethods = false)
  static class Provider implements PayoutProvider {
    final Map<String, String> paid = new ConcurrentHashMap<>();

    @Override
    public void pay(String id, String iban, long cents) {
      paid.put(id, iban);
      if (iban.equals("blocked")) {
        throw new Declined("the IBAN is blocked");
      }
    }

    @Override
    public void cancel(String id) {
      paid.remove(id);
    }
  }

  @Test
  void aTransferIsConfirmedOnBothSidesOrReleased(TestSteps steps) {
    open("ann");
    open("bob");

    start(transfer, "t-1", new Transfer("ann", "bob", 100));
    start(transfer, "t-2", new Transfer("ann", "nobody", 100));

    steps.saga("transfer", "t-1").endsComplete();
    assertThat(steps.saga("transfer", "t-2").endsUndone().reason()).isEqualTo("no such account");
    assertThat(account("ann")).isEqualTo("99900 0 0");
    assertThat(account("bob")).isEqualTo("100100 0 0");
  }

  @Test
  void aDeclinedPayoutIsCancelledButNotRefunded(TestSteps steps) {
    open("cem");

    start(payout, "p-1", new Payout("cem", "blocked", 100));

    assertThat(steps.saga("payout", "p-1").endsUndone().reason()).isEqualTo("the IBAN is blocked");
    assertThat(account("cem")).isEqualTo("100000 0 0");
    assertThat(provider.paid).doesNotContainValue("blocked");
  }

  @Test
  void anApprovalCountsOnlyIfItsTransactionCommits(TestSteps steps, TestClock clock) {
    ask("p-2", "dan");
    clock.advance(Duration.ofDays(2));

    transactions.executeWithoutResult(status -> {
      assertThat(approvals.approve("p-2", "eve")).isEqualTo(AnswerOutcome.ACCEPTED);
      status.setRollbackOnly();
    });
    assertThat(approvals.approve("p-2", "fay")).isEqualTo(AnswerOutcome.ACCEPTED);

    steps.saga("payout", "p-2").endsComplete();
    assertThat(approvals.approve("p-2", "fay")).isEqualTo(AnswerOutcome.REPEATED);
    assertThat(approvals.approve("p-2", "eve")).isEqualTo(AnswerOutcome.CONFLICTING);
    assertThat(account("dan")).isEqualTo("40000 0 0");
  }

  @Test
  void aRejectedPayoutAndAnExpiredOneTakeNoApproval(TestSteps steps, TestClock clock) {
    ask("p-3", "gus");
    ask("p-4", "hal");

    assertThat(approvals.reject("p-3", "too much")).isEqualTo(AnswerOutcome.ACCEPTED);
    assertThat(steps.saga("payout", "p-3").endsUndone().reason()).isEqualTo("too much");
    clock.advance(Duration.ofDays(4));

    assertThat(steps.saga("payout", "p-4").endsUndone().reason()).contains("time limit");
    assertThat(approvals.approve("p-3", "fay")).isEqualTo(AnswerOutcome.TOO_LATE);
    assertThat(approvals.approve("p-4", "fay")).isEqualTo(AnswerOutcome.TOO_LATE);
    assertThat(account("hal")).isEqualTo("100000 0 0");
  }

  private <T> void start(Saga<T> saga, String key, T input) {
    transactions.executeWithoutResult(status -> sagas.start(saga, key, input));
  }

  private void ask(String key, String owner) {
    open(owner);
    start(payout, key, new Payout(owner, "DE1", 60_000));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(
            () -> !database.queryForList("select 1 from approval where payout = ?", key).isEmpty());
  }

  private void open(String owner) {
    database.update("insert into account (owner, cents) values (?, 100000)", owner);
  }

  private String account(String owner) {
    String sql = "select cents || ' ' || reserved || ' ' || incoming from account where owner = ?";
    return database.queryForObject(sql, String.class, owner);
  }
}
