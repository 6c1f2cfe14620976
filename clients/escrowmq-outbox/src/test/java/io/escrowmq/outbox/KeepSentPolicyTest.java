package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.tables.DatabaseVendor;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the table, and not the holder's setting, decides how long batches are kept. */
class KeepSentPolicyTest {
  private static final OutboxTable PLAIN = OutboxTable.create();
  private static final OutboxTable DAY = PLAIN.keepingSent(Duration.ofDays(1));

  private final FakeBrokers brokers = new FakeBrokers();
  private TestDatabase database;

  @BeforeEach
  void open() throws SQLException {
    database = TestDatabase.h2("Regular", DatabaseVendor.H2);
    database.createSentTable();
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void aRelayWithoutTheSettingKeepsBatchesForADay() throws Exception {
    send(start(PLAIN), "kept");

    assertThat(keptBatches()).hasSize(1);
    assertThat(recorded()).containsExactly(Long.toString(DAY.keepSentMs()));
  }

  @Test
  void aPassiveInstanceMakesTheRunningHolderKeepBatches() throws Exception {
    database.execute("drop table escrow_outbox_sent");
    SteppedRelay holder = start(PLAIN);
    send(holder, "not kept");
    database.createSentTable();
    new SteppedRelay(database.pool(Callable::call), DAY, brokers, RelayLease.NO_HOLDER).run(100);
    holder.run(1_000);
    send(holder, "kept");

    assertThat(keptBatches()).hasSize(1);
    assertThat(brokers.bodies()).containsExactly("not kept", "kept");
    assertThat(brokers.losses).isEmpty();
    assertThat(holder.context.failures()).hasValue(0);
  }

  @Test
  void aPassiveInstanceRecordsItsSettingBeforeTheFirstRelayStarts() throws Exception {
    new SteppedRelay(database.pool(Callable::call), DAY, brokers, RelayLease.NO_HOLDER).run(100);
    send(start(PLAIN), "kept");
    assertThat(keptBatches()).hasSize(1);
  }

  @Test
  void aLowerSettingExpiresNoBatchEarly() throws Exception {
    send(start(DAY), "kept");
    SteppedRelay holder = start(PLAIN.keepingSent(Duration.ofHours(1)));
    holder.step(Duration.ofHours(23).toMillis());
    assertThat(keptBatches()).hasSize(1);
    assertThat(brokers.keepSentMs).isEqualTo(Duration.ofDays(1).toMillis());
    holder.step(Duration.ofHours(2).toMillis());
    assertThat(keptBatches()).isEmpty();
  }

  @Test
  void theBatchesSinceTheLastBackupStay() throws Exception {
    brokers.backupAgeMs = 1;
    SteppedRelay holder = start(PLAIN);
    send(holder, "after the backup");
    brokers.backupAgeMs = Duration.ofDays(6).toMillis();
    holder.step(brokers.backupAgeMs);
    holder.run(16_000);
    assertThat(keptBatches()).hasSize(1);

    brokers.backupAgeMs = 1;
    holder.run(16_000);
    assertThat(keptBatches()).isEmpty();
  }

  @Test
  void theHolderDeletesTheBatchesAfterAnOperatorTurnsKeepingOff() throws Exception {
    start(DAY);
    SteppedRelay holder = start(PLAIN);
    send(holder, "kept");
    database.execute("update escrow_outbox_relay set sole_broker = '0' where name = 'keep-sent'");
    holder.run(12_000);
    send(holder, "not kept");

    assertThat(keptBatches()).isEmpty();
    assertThat(brokers.bodies()).containsExactly("kept", "not kept");
    assertThat(brokers.lastReport.keepSentOff()).isTrue();
    assertThat(brokers.losses).isEmpty();
  }

  @Test
  void aMissingTableSuspendsKeepingUnlessTheInstanceHasTheSetting() throws Exception {
    SteppedRelay sender = start(DAY);
    database.execute("drop table escrow_outbox_sent");
    database.send(OutboxContract.keyed("0", "payment"));
    sender.run(3_000);
    assertThat(sender.machine.problem()).contains("escrow_outbox_sent", "mq ddl");

    SteppedRelay withoutSetting = start(PLAIN);
    sender.run(3_000);
    send(withoutSetting, "next");
    assertThat(withoutSetting.machine.problem()).isNull();
    assertThat(brokers.bodies()).containsExactly("payment", "next");
    assertThat(recorded())
        .as("only an operator lowers the time, which deletes batches")
        .containsExactly(Long.toString(DAY.keepSentMs()));
  }

  @Test
  void aNeighbourWithoutRightsLeavesTheLeaseToTheSender() throws Exception {
    SteppedRelay neighbour =
        new SteppedRelay(
            database.poolOfUserWith("escrow_outbox, escrow_outbox_relay"), PLAIN, brokers);
    neighbour.run(100);
    SteppedRelay sender = new SteppedRelay(database.pool(Callable::call), DAY, brokers);
    sender.run(100);
    neighbour.run(1_000);
    database.send(OutboxContract.keyed("0", "payment"));
    neighbour.run(1_000);
    assertThat(neighbour.machine.problem()).contains("Grant", "escrow_outbox_sent");
    assertThat(brokers.bodies()).isEmpty();

    sender.run(1_100);
    neighbour.run(1_000);
    assertThat(neighbour.machine.problem()).isNull();
    assertThat(keptBatches()).hasSize(1);
  }

  @Test
  void theSettingReturnsToADatabaseThatWasRestoredWithoutIt() throws Exception {
    SteppedRelay holder = start(PLAIN);
    database.execute("delete from escrow_outbox_relay where name = 'keep-sent'");
    List<String> backup = database.column("script");
    SteppedRelay sender = new SteppedRelay(database.pool(Callable::call), DAY, brokers);
    sender.run(100);
    holder.run(1_000);
    database.execute("drop all objects");
    for (String sql : backup) {
      database.execute(sql);
    }
    holder.run(1_000);
    sender.run(1_000);
    holder.run(1_000);
    send(holder, "kept");
    assertThat(keptBatches()).hasSize(1);
  }

  /** Starts a relay, and waits until the lease of a former relay has expired. */
  private SteppedRelay start(OutboxTable table) throws InterruptedException {
    SteppedRelay relay = new SteppedRelay(database.pool(Callable::call), table, brokers);
    relay.run(5_000);
    return relay;
  }

  private void send(SteppedRelay relay, String body) throws Exception {
    database.send(OutboxContract.keyed("0", body));
    relay.machine.wake();
    relay.run(100);
  }

  private List<String> keptBatches() throws SQLException {
    return database.column("select batch_number from escrow_outbox_sent");
  }

  private List<String> recorded() throws SQLException {
    return database.column("select sole_broker from escrow_outbox_relay where name = 'keep-sent'");
  }
}
