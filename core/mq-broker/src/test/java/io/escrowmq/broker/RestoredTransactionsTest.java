package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.as;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.protocol.TransactionServices.Ended;
import io.escrowmq.spi.protocol.audit.AuditEntry;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Maintenance.Origin;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.tx.rules.CheckPolicy;
import io.escrowmq.tx.rules.CheckRules;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Transactions that are undecided in a restored store. */
final class RestoredTransactionsTest {
  private static final Duration INTERVAL = Duration.ofSeconds(30);
  private static final Duration MAX_AGE = Duration.ofHours(1);
  private static final CheckRules RULES =
      new CheckRules(INTERVAL, INTERVAL, CheckRules.NO_BACKOFF, INTERVAL, 0, 3, MAX_AGE);

  private final RestorableBroker site =
      new RestorableBroker(
          "site",
          BrokerSettings.DEFAULT.withChecks(new CheckPolicy(RULES, 500, 100, Duration.ZERO)),
          "orders");
  private final SendReceipt receipt =
      site.send(
          Requests.to("orders")
              .group("bank")
              .key("K")
              .body("transfer")
              .property("TRAN_MSG", "true")
              .property("PGROUP", "bank")
              .systemFlag(MessageFormat.FLAG_TRANSACTION_PREPARED));
  private final String handle =
      desk().pullChecks().open("bank", 1, Optional.empty()).entries().getFirst().handle();

  @AfterEach
  void close() {
    site.close();
  }

  private TransactionDesk desk() {
    return site.broker.operations().transactionAdmin();
  }

  private TransactionEntry.State state() {
    return desk().find(handle).orElseThrow().entry().state();
  }

  /** Loses an operator's decision, and the given period. */
  private void lose(TransactionEntry.Decision decision, Duration period) {
    Storage backup = site.backup();
    site.time.advance(period);
    var _ = desk().decide(handle, decision, "ann", "the ledger says so");
    assertThat(state()).isNotEqualTo(TransactionEntry.State.HELD);
    site.restore(backup);
  }

  /** Returns the number of check-backs that a connected producer gets. */
  private int runCheckBacks() {
    FakeConnection producer = new FakeConnection("bank");
    site.broker.groups().heartbeat(producer, BrokerFixture.producer("client", "bank"));
    site.time.advance(INTERVAL);
    get(site.broker.runCheckBacks());
    site.broker.groups().connectionClosed(producer);
    site.scheduler.advance(Duration.ofSeconds(2));
    return producer.pushes(ServerPush.CheckTransaction.class).size();
  }

  private Ended answer(Decision decision) {
    var named = new TransactionHandle(receipt.queueOffset(), receipt.positions().getFirst());
    return get(
        site.broker
            .sending()
            .transactions()
            .end(new EndRequest(named, "bank", "client", "", decision, true, true)));
  }

  private RecoveryEvent event() {
    return site.broker.recovery().events().list().getFirst();
  }

  private void assertWaitsForAnOperator() {
    assertThat(state()).isEqualTo(TransactionEntry.State.PARKED);
    assertThat(event().state()).isEqualTo(RecoveryEvent.State.NEEDS_ATTENTION);
    assertThat(event().unrepaired())
        .map(UnrepairedPeriod::subject)
        .containsExactly("transaction " + handle);
  }

  @ParameterizedTest
  @EnumSource
  void noCheckBackReversesALostManualDecision(TransactionEntry.Decision decision) {
    lose(decision, Duration.ofMinutes(3));
    site.restart();

    assertThat(runCheckBacks()).isZero();
    assertWaitsForAnOperator();
    assertThat(site.bodies("orders")).isEmpty();
  }

  @Test
  void theAgeOfABackupRollsNothingBack() {
    lose(TransactionEntry.Decision.COMMIT, MAX_AGE.multipliedBy(2));
    runCheckBacks();

    assertWaitsForAnOperator();
    var _ = desk().decide(handle, TransactionEntry.Decision.COMMIT, "ann", "as before");
    assertThat(site.bodies("orders")).containsExactly("transfer");
  }

  @Test
  void aTimeoutAfterTheRestoreParks() {
    lose(TransactionEntry.Decision.COMMIT, Duration.ZERO);
    site.time.advance(MAX_AGE);
    runCheckBacks();

    assertWaitsForAnOperator();
  }

  @Test
  void aRearmedTransactionIsCheckedBackAsUsual() {
    lose(TransactionEntry.Decision.COMMIT, Duration.ofMinutes(10));
    runCheckBacks();

    assertThat(desk().rearm(handle, "ann", "nobody has decided it")).isTrue();
    assertThat(runCheckBacks()).isOne();
    assertThat(answer(Decision.ROLLBACK)).isEqualTo(new Ended.Decided(Decision.ROLLBACK, false));
  }

  @ParameterizedTest
  @EnumSource
  void noCheckBackReversesTheDecisionOnAYoungTransaction(TransactionEntry.Decision decision) {
    lose(decision, Duration.ZERO);

    assertThat(runCheckBacks()).isZero();
    assertWaitsForAnOperator();
  }

  @Test
  void aManualDecisionIsInTheAuditLog() {
    var _ = desk().decide(handle, TransactionEntry.Decision.ROLLBACK, "ann", "it was refunded");
    var _ = desk().decide(handle, TransactionEntry.Decision.ROLLBACK, "bob", "a repetition");

    assertThat(new StoredAuditLog(site.storage, site.time, 0).entriesSince(0, "transaction."))
        .singleElement()
        .extracting(AuditEntry::json, as(STRING))
        .contains("transaction.decide", handle, "ann", "it was refunded", "ROLLBACK", "bank");
  }

  @ParameterizedTest
  @CsvSource({
    "backup, second, false, 1",
    "declared, second, false, 1",
    "backup, second, true, 0",
    "backup, first, false, 0",
    "stopped, second, false, 0"
  })
  void anUnprovedChangeOfTheDatabaseCountsAsARestore(
      String source, String database, boolean continuous, int rewinds) {
    site.storage.origin = Optional.of(new Origin("first", true));
    site.restart();
    if (source.equals("stopped")) {
      site.broker.close();
    }
    Storage backup = site.backup();
    SwitchableStorage moved = new SwitchableStorage(backup, backup.capabilities());
    moved.origin = Optional.of(new Origin(database, continuous));
    if (source.equals("declared")) {
      site.restore(moved);
    } else {
      site.startOn(moved);
    }

    assertThat(runCheckBacks()).isEqualTo(1 - rewinds);
    assertThat(site.broker.statistics())
        .containsEntry(BrokerStatistics.STORE_REWINDS, (long) rewinds);
  }

  @Test
  void aRestartChangesNothing() {
    site.time.advance(Duration.ofMinutes(10));
    site.restart();

    assertThat(runCheckBacks()).isOne();
    assertThat(answer(Decision.ROLLBACK)).isEqualTo(new Ended.Decided(Decision.ROLLBACK, false));
    assertThat(site.broker.recovery().events().list()).isEmpty();
  }
}
