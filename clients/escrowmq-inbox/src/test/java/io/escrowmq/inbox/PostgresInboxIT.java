package io.escrowmq.inbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.EmulatedDatabases;
import io.escrowmq.tables.LiquibaseCheck;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PostgresInboxIT extends InboxContract {

  private static final AtomicInteger SCHEMAS = new AtomicInteger();

  private static final Fence.Row RESERVED =
      new Fence.Row(Fence.State.DONE, "7", Fence.Confirmation.WANTED);

  private static DevPostgres postgres;

  @BeforeAll
  static void start() {
    postgres = DevPostgres.start();
  }

  @AfterAll
  static void stop() {
    postgres.close();
  }

  @Override
  String product() {
    return "PostgreSQL";
  }

  @Override
  DataSource empty() {
    return connectingTo(postgres.url("inbox" + SCHEMAS.incrementAndGet()));
  }

  /** The body of a test with two connections to one database that has the fence's table. */
  private interface TwoSessions {
    void run(PostgresFence fence, Connection first, Connection second) throws SQLException;
  }

  private void withTwoSessions(TwoSessions test) throws SQLException {
    DataSource source = empty();
    try (Connection first = source.getConnection();
        Connection second = source.getConnection()) {
      sql(first, Fence.ddl("PostgreSQL") + "create table effect (id int)");
      first.setAutoCommit(false);
      second.setAutoCommit(false);
      test.run(PostgresFence.ifSupported(first, Fence.create()).orElseThrow(), first, second);
    }
  }

  private static void sql(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  private static boolean hasEffect(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery("select id from effect")) {
      return rows.next();
    }
  }

  @Test
  void aClaimedStepExcludesOthersAndCommitsWithItsRow() throws SQLException {
    withTwoSessions((fence, first, second) -> {
      long transaction = fence.claim(first, "s").orElseThrow();
      sql(first, "insert into effect values (1)");
      assertThat(fence.claim(second, "s")).isEmpty();
      assertThat(fence.claim(second, "other")).isPresent();
      sql(second, "set local lock_timeout = 1");
      assertThatThrownBy(() -> fence.awaitClaim(second, "s")).hasMessageContaining("lock timeout");
      second.rollback();

      fence.insertAndCommit(first, "s", transaction, RESERVED);
      assertThat(hasEffect(second)).isTrue();
      assertThat(fence.claim(second, "s")).isEmpty();
      assertThat(Fence.create().lock(second, "s")).isEqualTo(RESERVED);
    });
  }

  @Test
  void aClaimedStepLosesToARowThatWasWrittenWithoutTheLock() throws SQLException {
    withTwoSessions((fence, first, second) -> {
      long transaction = fence.claim(first, "s").orElseThrow();
      sql(first, "insert into effect values (1)");
      Fence.create().lock(second, "s");
      Fence.create().write(second, "s", new Fence.Row(Fence.State.CLOSED, "null"));
      second.commit();

      assertThatThrownBy(() -> fence.insertAndCommit(first, "s", transaction, RESERVED))
          .hasMessageContaining("duplicate key");
      first.rollback();
      assertThat(hasEffect(second)).isFalse();
    });
  }

  @Test
  void aClaimedStepThatRollsBackOrCatchesAnErrorCommitsNothing() throws SQLException {
    withTwoSessions((fence, first, second) -> {
      long rolledBack = fence.claim(first, "s").orElseThrow();
      first.rollback();
      sql(first, "insert into effect values (1)");
      assertThatThrownBy(() -> fence.insertAndCommit(first, "s", rolledBack, RESERVED))
          .hasMessageContaining("was rolled back");
      first.rollback();

      long failed = fence.claim(first, "s").orElseThrow();
      sql(first, "insert into effect values (1)");
      assertThatThrownBy(() -> sql(first, "select 1 / 0")).isInstanceOf(SQLException.class);
      assertThatThrownBy(() -> fence.insertAndCommit(first, "s", failed, RESERVED))
          .isInstanceOf(SQLException.class);
      first.rollback();

      assertThat(hasEffect(second)).isFalse();
      assertThat(fence.claim(second, "s")).isPresent();
      first.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
      assertThat(PostgresFence.ifSupported(first, Fence.create())).isEmpty();
    });
  }

  @Test
  void aMessageOrABatchCostsOneRoundTrip() throws SQLException {
    AtomicInteger statements = new AtomicInteger();
    try (Connection open =
        EmulatedDatabases.override(
            Connection.class,
            fresh().getConnection(),
            "prepareStatement",
            statement -> {
              statements.incrementAndGet();
              return statement;
            })) {
      open.setAutoCommit(false);
      // The driver switches to a server-side prepared statement at the fifth execution.
      for (int i = 0; i < 10; i++) {
        Inbox.create()
            .once(
                open,
                "g",
                "k" + i,
                new byte[1],
                c -> sql(c, "insert into effect values ('a', 'b')"));
        open.commit();
      }
      assertThat(Inbox.create().onceEach(open, "g", messages(50), (c, keys) -> {})).hasSize(50);
    }
    assertThat(statements).hasValue(11);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "preferQueryMode=simple",
        "prepareThreshold=0",
        "prepareThreshold=-1",
        "stringtype=unspecified",
        "binaryTransfer=false",
        "reWriteBatchedInserts=true",
        "autosave=always&cleanupSavepoints=true",
        "autosave=always&preferQueryMode=simple"
      })
  void duplicatesAreFoundWithEachDriverOption(String option) throws SQLException {
    String url = postgres.url("inbox" + SCHEMAS.incrementAndGet()) + "&" + option;
    Inbox inbox = Inbox.create();
    try (Connection open = connectingTo(url).getConnection()) {
      sql(open, Inbox.ddl(product()));
      open.setAutoCommit(false);
      for (int i = 0; i < 20; i += 2) {
        assertThat(inbox.once(open, "g", "m" + i, new byte[1], c -> {})).isTrue();
        open.commit();
        assertThat(inbox.onceEach(open, "g", messages(i + 2), (c, keys) -> {}))
            .containsExactly("m" + (i + 1));
        assertThat(inbox.once(open, "g", "m" + (i + 1), new byte[1], c -> {})).isFalse();
        open.commit();
      }
    }
  }

  @Test
  void savepointsHideNeitherACaughtErrorNorALostRow() throws SQLException {
    try (Connection open = fresh().getConnection()) {
      open.setAutoCommit(false);
      Savepoint beforeRow = open.setSavepoint();
      InboxBatch row = Inbox.create().insertEach(open, "g", messages(1));
      Savepoint afterRow = open.setSavepoint();

      CaughtErrors.endTransaction(open);
      assertThatThrownBy(() -> row.verify(open)).hasMessageContaining("was rolled back");
      open.rollback(afterRow);
      row.verify(open);
      open.rollback(beforeRow);
      assertThatThrownBy(() -> row.verify(open)).hasMessageContaining("was rolled back");
    }
  }

  @Test
  void liquibaseAddsTheMissingTables() throws Exception {
    LiquibaseCheck.assertCreatesAllTables(fresh());
    LiquibaseCheck.assertCreatesAllTables(new H2InboxTest().empty());
  }

  @Test
  void liquibaseRunsThePrintedChangeLog(@TempDir Path folder) throws Exception {
    LiquibaseCheck.assertPrintedLogCreatesAllTables(empty(), DatabaseVendor.POSTGRESQL, folder);
  }
}
