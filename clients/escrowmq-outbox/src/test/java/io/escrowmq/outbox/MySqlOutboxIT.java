package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.tables.DatabaseVendor;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("mysql")
class MySqlOutboxIT extends OutboxContract {
  private static final AtomicInteger DATABASES = new AtomicInteger();
  private static DevMySql server;

  @BeforeAll
  static void start() {
    server = DevMySql.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Override
  TestDatabase newDatabase() throws SQLException {
    String name = "outbox" + DATABASES.incrementAndGet();
    server.execute("create database " + name);
    return new TestDatabase(server.adminUrl(name), DatabaseVendor.MYSQL);
  }

  @Test
  void aLargeBacklogStarvesNoOtherKey() throws Exception {
    assertThatALargeBacklogStarvesNoOtherKey();
  }

  @Test
  void deletesWithoutGapLocks() throws Exception {
    database.send(keyed("0", "row"));
    database.doubleRows(10);
    Connection open =
        TestDatabase.intercept(Connection.class, database.begin(), "setAutoCommit", call -> null);
    RowStore store =
        new RowStore(
            new RelayConnection(
                TestDatabase.intercept(DataSource.class, this, "getConnection", call -> open)),
            TABLE);
    List<OutboxRow> rows = store.read(RowStates.NEW, 0, RowStore.MAX_PAGE_ROWS);
    open.commit();
    store.delete(OutboxRow.ids(rows));
    assertThat(database.column("select distinct lock_mode from performance_schema.data_locks"))
        .containsOnly("IX", "X,REC_NOT_GAP");
  }

  @Test
  void aLongReleaseKeepsTheOrderAndLetsOtherRowsPass() throws Exception {
    assertThatALongReleaseKeepsTheOrderAndLetsOtherRowsPass();
  }

  @Nested
  class Recovery extends RecoveryContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return MySqlOutboxIT.this.newDatabase();
    }
  }

  @Nested
  class Sends extends SendContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return MySqlOutboxIT.this.newDatabase();
    }

    @Test
    void keepsTheLastInsertId() throws SQLException {
      database.execute("create table invoice (id serial) auto_increment = 18446744073709550000");
      assertKeepsTheLastId(database.connect(), "select last_insert_id()");
    }
  }
}
