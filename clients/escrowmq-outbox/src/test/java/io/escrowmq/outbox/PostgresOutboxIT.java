package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.light.Outgoing;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresOutboxIT extends OutboxContract {
  private static final AtomicInteger SCHEMAS = new AtomicInteger();
  private static DevPostgres server;

  @BeforeAll
  static void start() {
    server = DevPostgres.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Override
  TestDatabase newDatabase() throws SQLException {
    return new TestDatabase(
        server.url("outbox" + SCHEMAS.incrementAndGet()), DatabaseVendor.POSTGRESQL);
  }

  @Test
  @Tag("campaign")
  void aLargeBacklogStarvesNoOtherKey() throws Exception {
    assertThatALargeBacklogStarvesNoOtherKey();
  }

  @Test
  void commitsDurablyWithoutChangingTheSession() throws Exception {
    database.execute("set synchronous_commit = off");
    try (RelayConnection connection = new RelayConnection(database.pool(Callable::call))) {
      assertThat(connection.query("show synchronous_commit", List.of(), row -> row.getString(1)))
          .containsExactly("on");
      assertThatThrownBy(() -> connection.update("delete from absent", List.of()))
          .isInstanceOf(SQLException.class);
    }
    assertThat(database.column("show synchronous_commit")).containsExactly("off");
  }

  @Test
  void replacesAConnectionThatHasBecomeReadOnly() throws Exception {
    relay.run(100);
    database.send(keyed("0", "once"));
    database.execute("set default_transaction_read_only = on");
    relay.machine.wake();
    relay.run(1_000);
    assertThat(relay.context.failures()).hasValue(1);
    assertThat(brokers.bodies()).containsExactly("once");
    assertDrained();
  }

  @Test
  void skipsDeadRowsButNeverTheIdOfAnOpenTransaction() throws Exception {
    Connection slow = database.begin();
    TABLE.send(slow, keyed("1", "slow"));
    database.send(keyed("0", "fast"));
    database.doubleRows(11);
    relay.run(5_000);
    slow.commit();
    relay.run(3_000);
    assertThat(brokers.bodies()).hasSize(2_049).endsWith("slow");

    // Only the occasional full scan passes the dead rows, and finds a row among them.
    TABLE.send(slow, keyed("1", "misplaced"));
    slow.commit();
    database.execute(
        "alter table escrow_outbox alter id restart with 5; update escrow_outbox set id = default");
    relay.run(3_000);
    assertThat(brokers.bodies()).hasSize(2_049);
    relay.run(30_000);
    assertThat(brokers.bodies()).endsWith("misplaced");
    database.send(keyed("1", "prompt again"));
    relay.run(1_000);
    assertThat(brokers.bodies()).last().isEqualTo("prompt again");
  }

  @Test
  void aDeletionWithoutEffectRepeatsNothingAndIsReported() throws Exception {
    database.execute(
        "create function keep() returns trigger language plpgsql as 'begin return null; end'");
    database.execute(
        "create trigger keep before delete on escrow_outbox for each row execute function keep()");
    database.send(keyed("0", "once"));
    relay.run(7_000);
    assertThat(brokers.bodies()).containsExactly("once");
    assertThat(brokers.lastReport.waitingRows()).isOne();
    assertThat(brokers.lastReport.error()).contains("row-level security");
    database.execute("drop trigger keep on escrow_outbox");
    relay.run(1_000);
    assertThat(brokers.bodies()).containsExactly("once");
    assertDrained();
  }

  @Test
  void aLocationHasOnlyTheOptionsThatSelectAServer() throws Exception {
    String url = server.url("outbox" + SCHEMAS.get());
    assertThat(locationAt(url + "&cloudSqlInstance=p:r:north"))
        .isEqualTo(locationAt(url + "&password=x&cloudSqlInstance=p:r:north&socketTimeout=60"))
        .isNotEqualTo(locationAt(url + "&cloudSqlInstance=p:r:south"));
  }

  /** The ids of journals cover this spelling. */
  @Test
  void aLocationQuotesItsSchema() throws Exception {
    try (Connection connection = database.begin();
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          create schema "North.1";
          create table "North.1".escrow_outbox (like escrow_outbox including all);
          set local search_path = public, "North.1"
          """);
      assertThat(
              TABLE.sendIfServed(connection, keyed("0", "a"), any -> true).orElseThrow().location())
          .isEqualTo(TABLE.location(connection))
          .endsWith(" postgres.\"North.1\"");
      connection.rollback();
    }
  }

  private static String locationAt(String url) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url)) {
      return TABLE.location(connection);
    }
  }

  @Test
  void trustsNoEmptyResultOfAFormerPrimary() throws Exception {
    database.execute("set default_transaction_read_only = on");
    try (RelayConnection connection = new RelayConnection(database.pool(Callable::call))) {
      assertThatThrownBy(
              () -> new RowStore(connection, TABLE).ids(RowStates.BLOCKED, 0, RowStore.Filter.ALL))
          .matches(SqlErrors::isReadOnly);
    }
  }

  @Test
  void aLongReleaseKeepsTheOrderAndLetsOtherRowsPass() throws Exception {
    assertThatALongReleaseKeepsTheOrderAndLetsOtherRowsPass();
  }

  @Nested
  @Tag("campaign")
  class Recovery extends RecoveryContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return PostgresOutboxIT.this.newDatabase();
    }
  }

  @Nested
  class Sends extends SendContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return PostgresOutboxIT.this.newDatabase();
    }

    @ParameterizedTest
    @ValueSource(strings = {"prepareThreshold=1", "stringtype=unspecified", "autosave=always"})
    void keepsLastvalForAUserWithoutRightsOnTheOutboxsSequence(String option) throws SQLException {
      String name = "outbox" + SCHEMAS.get();
      database.execute(
          """
          create table invoice (id serial); alter sequence invoice_id_seq restart 5000;
          create user %1$s; grant usage on schema %1$s to %1$s; grant usage on invoice_id_seq to %1$s;
          grant insert on escrow_outbox to %1$s; grant select, insert on invoice to %1$s
          """
              .formatted(name));
      try (Connection connection =
          DriverManager.getConnection(
              server.url(name).replace("user=postgres", "user=" + name) + "&" + option)) {
        TABLE.send(connection, keyed("0", "before any sequence"));
        assertThatThrownBy(() -> Sql.on(connection).texts("select lastval()"))
            .hasMessageContaining("not yet defined");
        assertKeepsTheLastId(connection, "select lastval()");
        assertKeepsTheLastId(connection, "select currval('invoice_id_seq')");
      }
    }

    @Test
    void aTransactionWithVeryManyKeysHoldsFewLocksAndKeepsTheOrder() throws Exception {
      Connection bulk = database.begin();
      for (int key = 0; key < 2_000; key++) {
        TABLE.send(bulk, keyed("k" + key, "bulk"));
      }
      TABLE.send(bulk, keyed("k0", "a repeated key does not count"));
      database.send(keyed("other", "passes"));
      for (int key = 2_000; key < 2_100; key++) {
        TABLE.send(bulk, keyed("k" + key, "bulk"));
      }

      assertThat(
              Sql.on(bulk)
                  .texts(
                      "select count(*) from pg_locks where locktype = 'advisory' and pid = pg_backend_pid()"))
          .containsExactly("2002");
      database.send(Outgoing.to("t", "passes without a key"));
      Future<String> last = sendThatWaits(keyed("k2099", "last"));
      bulk.commit();
      assertThat(last.get()).isNotEmpty();
    }
  }
}
