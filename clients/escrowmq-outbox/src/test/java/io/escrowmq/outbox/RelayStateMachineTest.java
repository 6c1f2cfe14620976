package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The relay's behaviour that does not depend on the database's vendor. */
class RelayStateMachineTest {
  private final FakeBrokers brokers = new FakeBrokers();
  private TestDatabase database;
  private SteppedRelay relay;

  @BeforeEach
  void open() throws SQLException {
    database = TestDatabase.h2("Regular", DatabaseVendor.H2);
    relay = new SteppedRelay(database, brokers);
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  private static Outgoing message(String body) {
    return OutboxContract.keyed("0", body);
  }

  private static void restore(TestDatabase target, List<String> backup) throws SQLException {
    target.execute("drop all objects");
    for (String sql : backup) {
      target.execute(sql);
    }
  }

  @Test
  void aRestoredDatabaseWithAnOldEpochAndReusedIdsLosesNothing() throws Exception {
    relay.run(100);
    List<String> backup = database.column("script");
    for (int restart = 0; restart < 3; restart++) {
      relay = new SteppedRelay(database, brokers);
      relay.run(4_000);
    }
    database.send(message("before"));
    relay.run(1_000);

    restore(database, backup);
    database.send(message("after"));
    assertThat(database.column("select id from escrow_outbox")).containsExactly("1");
    new SteppedRelay(database, brokers).run(4_000);
    assertThat(brokers.bodies()).containsExactly("before", "after");
  }

  @Test
  void aLiveCopyDoesNotOverwriteTheLastBatchOfTheOriginal() throws Exception {
    relay.run(100);
    try (TestDatabase copy = TestDatabase.h2("Regular", DatabaseVendor.H2)) {
      restore(copy, database.column("script"));
      database.send(message("not yet deleted"));
      relay.step(1_000);

      copy.send(message("copy 1"));
      SteppedRelay relayOfCopy = new SteppedRelay(copy, brokers);
      relayOfCopy.run(4_000);
      relay = new SteppedRelay(database, brokers);
      database.send(message("original"));
      relay.run(4_000);
      copy.send(message("copy 2"));
      relayOfCopy.run(1_000);
    }
    assertThat(brokers.bodies()).containsExactly("not yet deleted", "copy 1", "original", "copy 2");
    assertThat(brokers.positionCount()).isEqualTo(2);
  }

  @Test
  void aRowThatCommitsBehindASweepKeepsItsOrder() throws Exception {
    relay.run(100);
    database.send(OutboxContract.keyed("1", "backlog"));
    Connection slow = database.begin();
    OutboxTable.create().send(slow, message("first"));
    database.doubleRows(11);
    relay.step(1_000);
    relay.step(0);
    slow.commit();
    database.send(message("second"));
    relay.run(100);
    assertThat(brokers.bodies()).hasSize(2_050).endsWith("first", "second");
  }

  @Test
  void queriesTwiceASecondWhenIdleAndOnceBeforeAnAppend() throws Exception {
    AtomicInteger statements = new AtomicInteger();
    relay =
        new SteppedRelay(
            database.pool(statement -> {
              statements.incrementAndGet();
              return statement.call();
            }),
            OutboxTable.create(),
            brokers);
    relay.run(1_000);
    statements.set(0);
    relay.run(20_000);
    assertThat(statements.getAndSet(0)).isEqualTo(40);

    database.send(message("fast"));
    relay.machine.wake();
    relay.step(0);
    assertThat(brokers.bodies()).containsExactly("fast");
    assertThat(statements).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({"1,0,5", "1,3,5", "30,0,20", "30,4,40", "30,15,100"})
  void thePauseBetweenScansGrowsWithTheRowsAndTheScanTime(int rows, long scanMs, long pauseMs)
      throws Exception {
    AtomicLong nextStatementMs = new AtomicLong();
    relay =
        new SteppedRelay(
            database.pool(statement -> {
              relay.step(nextStatementMs.getAndSet(0));
              return statement.call();
            }),
            OutboxTable.create(),
            brokers);
    relay.run(1_200);
    for (int row = 0; row < rows; row++) {
      database.send(message("early"));
    }
    nextStatementMs.set(scanMs);
    relay.machine.wake();
    relay.step(0);
    relay.settle();

    database.send(message("late"));
    relay.machine.wake();
    relay.step(pauseMs - scanMs - 1);
    relay.settle();
    assertThat(brokers.bodies()).hasSize(rows);
    relay.step(1);
    assertThat(brokers.bodies()).hasSize(rows + 1).endsWith("late");
  }

  @Test
  void anInstanceThatReachesNoBrokerGivesUpTheLease() throws Exception {
    FakeBrokers unreachable = new FakeBrokers();
    unreachable.down.add("a");
    SteppedRelay isolated = new SteppedRelay(database, unreachable);
    database.send(message("row"));
    for (int tick = 0; tick < 70; tick++) {
      isolated.run(100);
      relay.run(100);
    }
    assertThat(brokers.bodies()).containsExactly("row");
  }

  @Test
  void waitsWhileATopicIsNotWritable() throws Exception {
    brokers.unwritableTopics.add("t");
    database.send(message("row"));
    relay.run(1_000);
    assertThat(relay.machine.problem()).isEqualTo("messages to t wait: not writable");
    brokers.unwritableTopics.clear();
    relay.run(1_000);
    assertThat(brokers.bodies()).containsExactly("row");
  }

  @Test
  void waitsForASoleBrokerThatIsGoneUntilAnOperatorGivesItUp() throws Exception {
    relay.run(100);
    brokers.down.add("a");
    brokers.names = List.of("b");
    database.send(message("row"));
    relay = new SteppedRelay(database, brokers);
    relay.run(5_000);
    assertThat(brokers.bodies()).isEmpty();
    assertThat(relay.machine.problem()).contains("broker a", "renamed or removed");

    database.execute(
        "update escrow_outbox_relay set sole_broker = null, holder = 0 where name = 'lease'");
    relay.run(1_000);
    assertThat(brokers.bodiesAt("b")).containsExactly("row");
  }

  @Test
  void reportsMissingTablesAndRecovers() throws Exception {
    database.execute("drop all objects");
    relay.run(100);
    assertThat(relay.machine.problem()).contains("mq ddl");
    database.createTables(TableSchema.DEFAULT, DatabaseVendor.H2);
    relay.run(1_000);
    assertThat(relay.machine.problem()).isNull();
  }

  /** Oracle and Galera do not lock the lease, so a former holder's statement can commit late. */
  @Test
  void findsRowsThatAnotherSessionHasMoved() throws Exception {
    relay.run(100);
    List<String> states = List.of("broker:a", "topic:t", "blocked:1");
    for (String state : states) {
      database.send(message(state));
      database.execute("update escrow_outbox set state = '" + state + "' where state = 'new'");
    }
    relay.run(31_000);
    assertThat(brokers.bodies()).containsExactlyInAnyOrderElementsOf(states);
  }

  /** A closing relay extends its wait only while the lease appears vacant. */
  @Test
  void aLeaseAppearsVacantOnlyWithoutHeartbeats() throws Exception {
    SteppedRelay other = new SteppedRelay(database, brokers);
    for (int second = 0; second < 3; second++) {
      relay.step(1_000);
      other.step(1_000);
    }
    assertThat(relay.machine.leaseVacantAtMs()).isEqualTo(1_000);
    assertThat(other.machine.leaseVacantAtMs()).isEqualTo(1_000);
    other.step(1_000);
    assertThat(other.machine.leaseVacantAtMs()).isEqualTo(4_000);
  }

  @Test
  void rejectedRowsAreReportedAndResentAtAnOperatorsRequest() throws Exception {
    brokers.refusedBodies.addAll(List.of("first", "other"));
    String first = database.send(message("first"));
    database.send(message("blocked"));
    String other = database.send(Outgoing.to("t", "other").key("pay-1"));
    relay.run(6_000);
    assertThat(brokers.lastReport.rejected())
        .map(it -> it.messageId() + it.keys())
        .containsExactly(first, other + "pay-1");

    brokers.refusedBodies.clear();
    brokers.resend = new OutboxBrokers.Resend(7, List.of(first));
    relay.run(11_000);
    assertThat(brokers.bodies()).containsExactly("first", "blocked");
    assertThat(brokers.lastReport.executedResend()).isEqualTo(7);

    brokers.resend = new OutboxBrokers.Resend(8, List.of());
    relay.run(11_000);
    assertThat(brokers.bodies()).containsExactly("first", "blocked", "other");
    assertThat(brokers.lastReport.rejected()).isEmpty();
  }
}
