package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.mariadb.ReplicatedMySql;
import io.escrowmq.dev.postgres.ReplicatedPostgres;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.journal.Journal;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/**
 * The journal and the inbox on an application's HikariCP pool, whose sessions outlive a switchover.
 */
final class ApplicationSwitchoverIT {
  private final Journal journal = Journal.create();
  private final Inbox inbox = Inbox.create();

  @Tag("campaign")
  @Test
  void onPostgres() throws Throwable {
    Optional<Path> programs = ReplicatedPostgres.programs();
    if (programs.isEmpty()) {
      System.out.println("left out: ApplicationSwitchoverIT needs Debian's package postgresql");
    }
    Assumptions.assumeTrue(programs.isPresent(), "needs PostgreSQL's own programs");
    try (ReplicatedPostgres database = new ReplicatedPostgres(programs.get())) {
      Supplier<String> url = () -> database.url() + "&targetServerType=primary";
      assertRecovers(url, url, database::switchOverKeepingSessions);
    }
  }

  @Tag("mariadb")
  @Test
  void onMariaDb() throws Throwable {
    try (ReplicatedMySql database = ReplicatedMySql.startMariaDb()) {
      assertRecovers(database);
    }
  }

  @Tag("mysql")
  @Test
  void onMySql() throws Throwable {
    try (ReplicatedMySql database = ReplicatedMySql.startMySql()) {
      assertRecovers(database);
    }
  }

  @Tag("mysql")
  @Test
  void writesAreCommittedIfTheServersDefaultIsNoAutoCommit() throws SQLException {
    try (DevMySql database = DevMySql.start("--autocommit=0")) {
      database.execute("create database bank");
      DataSource unpooled = connectingTo(() -> database.adminUrl("bank"));
      createTables(unpooled);
      assertThat(journal.hasCommitted(unpooled, "late")).contains(false);
      try (Connection other = unpooled.getConnection()) {
        assertThat(Sql.on(other).texts("select state from escrow_tx")).containsExactly("R");
      }
      assertThat(List.of(process(unpooled), process(unpooled))).containsExactly(true, false);
    }
  }

  private void assertRecovers(ReplicatedMySql database) throws Throwable {
    database.execute("create database bank");
    assertRecovers(
        () -> database.primaryUrl("bank"), () -> database.adminUrl("bank"), database::switchOver);
  }

  private void assertRecovers(
      Supplier<String> url, Supplier<String> adminUrl, Executable switchover) throws Throwable {
    DataSource primary = connectingTo(url);
    createTables(primary);
    // The cleaner writes, and so detects the former primary, only if that server has an old row.
    assertThat(inbox.once(primary, "ledger", "old", new byte[0], _ -> {})).isTrue();
    try (HikariDataSource checkBacks = fullPool(connectingTo(adminUrl), 10);
        HikariDataSource listener = fullPool(primary, 1);
        HikariDataSource cleaner = fullPool(primary, 1)) {
      switchover.execute();
      try (Connection connection = primary.getConnection()) {
        connection.setAutoCommit(false);
        journal.committing(connection, "paid");
        connection.commit();
      }

      assertThat(journal.hasCommitted(checkBacks, "paid")).contains(true);
      assertThatThrownBy(() -> process(listener)).matches(SqlErrors::isReadOnly);
      assertThat(process(listener)).isTrue();
      assertThat(inbox.clean(cleaner, Duration.ofDays(-1))).isEqualTo(2);
    }
  }

  private boolean process(DataSource database) throws SQLException {
    return inbox.once(database, "ledger", "paid", new byte[0], _ -> {});
  }

  private static void createTables(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      for (ApplicationTable table : List.of(ApplicationTable.JOURNAL, ApplicationTable.INBOX)) {
        for (String sql : TableSchema.DEFAULT.statements(DatabaseVendor.of(connection), table)) {
          statement.execute(sql);
        }
      }
    }
  }

  private static HikariDataSource fullPool(DataSource source, int size) throws SQLException {
    HikariDataSource pool = new HikariDataSource();
    pool.setDataSource(source);
    pool.setMaximumPoolSize(size);
    pool.getConnection().close();
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> pool.getHikariPoolMXBean().getIdleConnections() == size);
    return pool;
  }

  /** Follows the primary, as a DNS name does. */
  private static DataSource connectingTo(Supplier<String> url) {
    return (DataSource)
        Proxy.newProxyInstance(
            ApplicationSwitchoverIT.class.getClassLoader(),
            new Class<?>[] {DataSource.class},
            (_, method, _) ->
                method.getName().equals("getConnection")
                    ? DriverManager.getConnection(url.get())
                    : 0);
  }
}
