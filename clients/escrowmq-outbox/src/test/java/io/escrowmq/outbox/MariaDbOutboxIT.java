package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.ReplicatedMySql;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlErrors;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("mariadb")
class MariaDbOutboxIT extends OutboxContract {
  private static final AtomicInteger DATABASES = new AtomicInteger();
  private static DevMariaDb server;

  @BeforeAll
  static void start() {
    server = DevMariaDb.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Override
  TestDatabase newDatabase() throws SQLException {
    return new TestDatabase(
        server.url("outbox" + DATABASES.incrementAndGet()), DatabaseVendor.MARIADB);
  }

  @Test
  void aLargeBacklogStarvesNoOtherKey() throws Exception {
    assertThatALargeBacklogStarvesNoOtherKey();
  }

  /** The administrator can still renew the lease on the former primary, which has no new rows. */
  @Test
  void aPrivilegedRelayLeavesTheFormerPrimary() throws Exception {
    try (ReplicatedMySql pair = ReplicatedMySql.startMariaDb()) {
      pair.execute("create database bank");
      new TestDatabase(pair.adminUrl("bank"), DatabaseVendor.MARIADB).close();
      AtomicReference<Connection> pooled = new AtomicReference<>();
      DataSource pool =
          TestDatabase.intercept(
              DataSource.class,
              this,
              "getConnection",
              call -> {
                if (pooled.get() == null || pooled.get().isClosed()) {
                  pooled.set(DriverManager.getConnection(pair.adminUrl("bank")));
                }
                return TestDatabase.intercept(
                    Connection.class, pooled.get(), "close", close -> null);
              });
      RelayConnection reader = new RelayConnection(pool);
      RowStore store = new RowStore(reader, TABLE);
      assertThat(store.read(RowStates.NEW, 0, 1)).isEmpty();
      reader.close();
      Connection stale = pooled.getAndSet(null);
      SteppedRelay privileged = new SteppedRelay(pool, TABLE, brokers);
      privileged.run(100);

      pair.switchOver();
      try (Connection primary = DriverManager.getConnection(pair.adminUrl("bank"))) {
        TABLE.send(primary, keyed("0", "once"));
      }
      privileged.run(2_000);
      assertThat(brokers.bodies()).containsExactly("once");

      assertThat(store.read(RowStates.NEW, 0, 1)).isEmpty();
      reader.close();
      pooled.getAndSet(stale).close();
      assertThatThrownBy(() -> store.read(RowStates.NEW, 0, 1)).matches(SqlErrors::isReadOnly);
    }
  }

  @Test
  void aLongReleaseKeepsTheOrderAndLetsOtherRowsPass() throws Exception {
    assertThatALongReleaseKeepsTheOrderAndLetsOtherRowsPass();
  }

  @Nested
  class Recovery extends RecoveryContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return MariaDbOutboxIT.this.newDatabase();
    }
  }

  @Nested
  class Sends extends SendContract {
    @Override
    TestDatabase newDatabase() throws SQLException {
      return MariaDbOutboxIT.this.newDatabase();
    }

    @Test
    void keepsTheLastInsertId() throws SQLException {
      database.execute("create table invoice (id serial) auto_increment = 18446744073709550000");
      assertKeepsTheLastId(database.connect(), "select last_insert_id()");
    }
  }
}
