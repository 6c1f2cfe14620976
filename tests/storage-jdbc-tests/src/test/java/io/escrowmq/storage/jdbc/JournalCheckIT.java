package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.storage.jdbc.journal.JournalCheck;
import io.escrowmq.storage.jdbc.journal.JournalCheck.Verdict;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.JournalKeys;
import io.escrowmq.tables.internal.JournalTable;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tombstone check on a business database, against local transactions in every state. */
final class JournalCheckIT {

  private static final String DDL =
      "create table escrow_tx (tx_id varchar(64) primary key, state char(1) not null,"
          + " created_at timestamp default current_timestamp)";

  /** The number of connections that a journal check uses. */
  private static final int CONNECTIONS = 4;

  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  @TempDir private Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"h2", "postgresql"})
  void whatIsCommittedIsCommittedAndWhatIsNotThereNeverWillBe(String vendor) throws SQLException {
    String url = prepared(vendor);
    PostgresServer.execute(url, "insert into escrow_tx (tx_id, state) values ('done', 'C')");
    try (JournalCheck check = new JournalCheck(place(url))) {
      assertThat(verdict(check, "done")).isEqualTo(Verdict.COMMITTED);
      assertThat(verdict(check, "never")).isEqualTo(Verdict.ROLLED_BACK);
      assertThat(verdict(check, "never")).isEqualTo(Verdict.ROLLED_BACK);
      assertThatThrownBy(() ->
              PostgresServer.execute(
                  url, "insert into escrow_tx (tx_id, state) values ('never', 'C')"))
          .hasCauseInstanceOf(SQLException.class);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"h2", "postgresql"})
  void aLocalTransactionInFlightIsWaitedFor(String vendor) throws Exception {
    String url = prepared(vendor);
    for (boolean commits : new boolean[] {true, false}) {
      String key = "flying-" + commits;
      try (JournalCheck check = new JournalCheck(place(url));
          Connection local = DriverManager.getConnection(url)) {
        local.setAutoCommit(false);
        try (var insert = local.createStatement()) {
          insert.execute("insert into escrow_tx (tx_id, state) values ('" + key + "', 'C')");
        }
        CompletableFuture<Optional<Verdict>> answer = new CompletableFuture<>();
        Thread.ofVirtual()
            .start(() -> {
              try {
                answer.complete(check.settle(key));
              } catch (SQLException e) {
                answer.completeExceptionally(e);
              }
            });
        // While the transaction is open, the check must not return a decision.
        assertThat(answer.completeOnTimeout(Optional.empty(), 300, TimeUnit.MILLISECONDS).get())
            .isEmpty();
        if (commits) {
          local.commit();
        } else {
          local.rollback();
        }
        assertThat(verdict(check, key))
            .isEqualTo(commits ? Verdict.COMMITTED : Verdict.ROLLED_BACK);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"h2", "postgresql"})
  void aMissingRowOfTheStarterCountsOnlyInItsOwnJournal(String vendor) throws SQLException {
    String url = prepared(vendor);
    try (JournalCheck check = new JournalCheck(place(url));
        Connection connection = DriverManager.getConnection(url)) {
      JournalTable table = new JournalTable(TableSchema.DEFAULT, connection);
      String own = JournalKeys.idOf(table.name(), table.location(), "");
      String tenant = JournalKeys.idOf(table.name(), "bank.south", "");
      String released = "67f42db0-1a3185c5000-%s-0123456789abcdef0123456789";

      assertThat(check.settle(released.formatted(tenant))).isEmpty();
      assertThat(check.settle(released.formatted(own))).contains(Verdict.ROLLED_BACK);
      JournalKeys keys = new JournalKeys("bank", "a:9876", false);
      DatabaseLogin login = table.login();
      DatabaseLogin restarted = new DatabaseLogin(url, login.server(), login.user(), "earlier");
      DatabaseLogin otherUser = new DatabaseLogin(url, "alias", "teller", login.instance());
      DatabaseLogin clone = new DatabaseLogin(url, login.server(), "teller", "other");
      for (DatabaseLogin same : List.of(restarted, otherUser)) {
        assertThat(check.settle(keys.next(own, table.location(), same, 1)))
            .contains(Verdict.ROLLED_BACK);
      }
      assertThat(check.settle(keys.next(own, table.location(), clone, 1))).isEmpty();
      assertThat(check.settle(keys.next(tenant, "bank.south", login, 1))).isEmpty();

      JournalKeys singlePool = new JournalKeys("bank", "a:9876", true);
      DatabaseLogin beforeFailover = new DatabaseLogin(url, "alias", "teller", "earlier");
      assertThat(check.settle(singlePool.next(own, table.location(), beforeFailover, 1)))
          .contains(Verdict.ROLLED_BACK);
      assertThat(check.settle(singlePool.next(tenant, "bank.south", login, 1))).isEmpty();

      table.tryInsert(released.formatted(tenant));
      assertThat(check.settle(released.formatted(tenant))).contains(Verdict.COMMITTED);
    }
  }

  @Test
  void theRowOfAKeyInAnotherLetterCaseDecidesNothing() throws SQLException {
    String url = prepared("h2");
    PostgresServer.execute(
        url, "alter table escrow_tx alter tx_id set data type varchar_ignorecase(64)");
    PostgresServer.execute(url, "insert into escrow_tx (tx_id, state) values ('done', 'C')");
    try (JournalCheck check = new JournalCheck(place(url))) {
      assertThat(check.settle("done")).contains(Verdict.COMMITTED);
      assertThatThrownBy(() -> check.settle("DONE"))
          .isInstanceOf(SQLException.class)
          .hasMessageContaining("without IGNORECASE");
    }
  }

  @Test
  @Tag("mariadb")
  void theSameOnMariaDb() throws Exception {
    whatIsCommittedIsCommittedAndWhatIsNotThereNeverWillBe("mariadb");
    // With the default collation, the row of a transaction with a similar key must not decide.
    try (JournalCheck check = new JournalCheck(place(MariaDbServer.urlFor(directory)))) {
      assertThatThrownBy(() -> check.settle("DONE"))
          .isInstanceOf(SQLException.class)
          .hasMessageContaining("utf8mb4_nopad_bin");
    }
    PostgresServer.execute(MariaDbServer.urlFor(directory), "drop table escrow_tx");
    aLocalTransactionInFlightIsWaitedFor("mariadb");
  }

  @Test
  @Tag("mariadb")
  void furtherColumnsWithoutDefaultsGetTheirImplicitValues() throws SQLException {
    String url = prepared("mariadb");
    PostgresServer.execute(url, "alter table escrow_tx add service varchar(20) not null");
    PostgresServer.execute(url, "insert into escrow_tx values ('done', 'C', now(), 'bank')");
    try (JournalCheck check = new JournalCheck(place(url))) {
      assertThat(check.settle("done")).contains(Verdict.COMMITTED);
      assertThat(check.settle("never")).contains(Verdict.ROLLED_BACK);
      assertThatThrownBy(() -> check.settle("k".repeat(65)))
          .as("a truncated key decides nothing")
          .isInstanceOf(SQLException.class);
    }
  }

  @Test
  void aRoleForTheJournalIsEnough() throws SQLException {
    String url = prepared("postgresql");
    String schema = url.substring(url.lastIndexOf('=') + 1);
    PostgresServer.execute(url, "create table accounts (id int)");
    PostgresServer.execute(url, "create role checker_" + schema + " login");
    PostgresServer.execute(url, "grant usage on schema " + schema + " to checker_" + schema);
    PostgresServer.execute(url, "grant select, insert on escrow_tx to checker_" + schema);
    String asRole = url.replace("user=postgres", "user=checker_" + schema);
    assertThatThrownBy(() -> PostgresServer.execute(asRole, "select * from accounts"))
        .hasStackTraceContaining("permission denied");
    try (JournalCheck check = new JournalCheck(place(asRole))) {
      assertThat(verdict(check, "k")).isEqualTo(Verdict.ROLLED_BACK);
    }
  }

  @Test
  void aDatabaseThatVanishesHoldsNobodyAndAnswersWhenItIsBack() throws Exception {
    String url = prepared("postgresql");
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    try (BlackHoleProxy host = new BlackHoleProxy(port);
        JournalCheck check =
            new JournalCheck(place(url.replace(":" + port + "/", ":" + host.port() + "/")));
        Connection local = DriverManager.getConnection(url)) {
      local.setAutoCommit(false);
      try (var insert = local.createStatement()) {
        insert.execute("insert into escrow_tx (tx_id, state) values ('flying', 'C')");
      }
      List<FutureTask<Void>> questions = new ArrayList<>();
      for (int i = 0; i < CONNECTIONS; i++) {
        FutureTask<Void> question = new FutureTask<>(() -> untilItFails(check, "flying"));
        questions.add(question);
        Thread.ofVirtual().start(question);
      }
      Awaitility.await()
          .atMost(AWAIT_TIMEOUT)
          .until(() -> waitingFor(url, "escrow_tx") == CONNECTIONS);

      host.vanish();
      for (FutureTask<Void> question : questions) {
        assertThatThrownBy(() -> question.get(1, TimeUnit.MINUTES))
            .hasCauseInstanceOf(SQLException.class);
      }
      assertThatThrownBy(() -> check.settle("other")).isInstanceOf(SQLException.class);
      host.comeBack();
      local.commit();
      assertThat(verdict(check, "flying")).isEqualTo(Verdict.COMMITTED);
      assertThat(verdict(check, "other")).isEqualTo(Verdict.ROLLED_BACK);
    }
  }

  /** Retries the check, which times out after a few seconds, and so can fail on a busy machine. */
  private static Verdict verdict(JournalCheck check, String key) {
    return Awaitility.await()
        .atMost(AWAIT_TIMEOUT)
        .ignoreExceptionsInstanceOf(SQLException.class)
        .until(() -> check.settle(key), Optional::isPresent)
        .orElseThrow();
  }

  /** Repeats the check until it throws. */
  private static Void untilItFails(JournalCheck check, String key) throws SQLException {
    while (true) {
      assertThat(check.settle(key)).isEmpty();
    }
  }

  @Test
  void whatCannotBeAskedIsNoAnswer() {
    try (JournalCheck nowhere =
        new JournalCheck(place("jdbc:h2:mem:no-journal-" + directory.getFileName()))) {
      assertThatThrownBy(() -> nowhere.settle("k")).isInstanceOf(SQLException.class);
    }
    assertThatThrownBy(() ->
            new JournalCheck.JournalLocation(
                "jdbc:h2:mem:x", null, null, "t; drop table a", "k", "s"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private String prepared(String vendor) {
    String url =
        switch (vendor) {
          case "h2" -> "jdbc:h2:mem:journal-" + directory.getFileName() + ";DB_CLOSE_DELAY=-1";
          case "mariadb" -> MariaDbServer.urlFor(directory);
          default -> PostgresServer.urlFor(directory);
        };
    PostgresServer.execute(url, DDL);
    return url;
  }

  /** How many statements about the table wait for a lock. */
  private static int waitingFor(String url, String table) throws SQLException {
    try (Connection connection = DriverManager.getConnection(url);
        var statement = connection.createStatement();
        var row =
            statement.executeQuery(
                "select count(*) from pg_stat_activity where wait_event_type = 'Lock'"
                    + " and query like 'insert into "
                    + table
                    + " %'")) {
      row.next();
      return row.getInt(1);
    }
  }

  private static JournalCheck.JournalLocation place(String url) {
    return new JournalCheck.JournalLocation(url, null, null, "escrow_tx", "tx_id", "state");
  }
}
