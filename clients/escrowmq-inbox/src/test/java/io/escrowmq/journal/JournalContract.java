package io.escrowmq.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.CaughtErrors;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.JournalTable;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the journal gives one final outcome per transaction, whether the commit or the
 * check-back comes first. Extended for each database.
 */
abstract class JournalContract {

  private final Journal journal = Journal.create();
  private DataSource source;

  /** Returns a new, empty database. */
  abstract DataSource empty() throws SQLException;

  static DataSource connectingTo(String url) {
    return (DataSource)
        Proxy.newProxyInstance(
            JournalContract.class.getClassLoader(),
            new Class<?>[] {DataSource.class},
            (proxy, method, arguments) -> DriverManager.getConnection(url));
  }

  /** Returns the statements that make the key column ignore letter case. */
  abstract List<String> ignoreCase();

  @BeforeEach
  void createTable() throws SQLException {
    source = empty();
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(Journal.ddl().replace(";", ""));
    }
  }

  @Test
  void aCommittedTransactionHasCommittedAndOthersHaveNot() throws Exception {
    try (Connection connection = transaction()) {
      journal.committing(connection, "committed");
      connection.commit();
      journal.committing(connection, "rolled back");
      connection.rollback();
    }

    assertThat(journal.hasCommitted(source, "committed")).contains(true);
    assertThat(journal.hasCommitted(source, "rolled back")).contains(false);
    assertThat(journal.hasCommitted(source, "never heard of")).contains(false);
    journal.forget(source, List.of("committed", "rolled back"));
    assertThat(journal.hasCommitted(source, "committed")).contains(false);
  }

  @Test
  void keysThatDifferInCaseAccentsOrSpacesHaveTheirOwnOutcomes() throws Exception {
    try (Connection connection = transaction()) {
      journal.committing(connection, "pay");
      journal.committing(connection, "Pay");
      connection.commit();
    }

    List<String> others = List.of("PAY", "páy", "pay ");
    for (String key : others) {
      assertThat(journal.hasCommitted(source, key)).as(key).contains(false);
    }
    journal.forget(source, others);
    assertThat(journal.hasCommitted(source, "pay")).contains(true);
    assertThat(journal.hasCommitted(source, "Pay")).contains(true);
  }

  @Test
  void aTableThatIgnoresCaseNeverAnswersWithTheRowOfAnotherKey() throws Exception {
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      for (String sql : ignoreCase()) {
        statement.execute(sql);
      }
    }
    try (Connection connection = transaction()) {
      journal.committing(connection, "Xk7q");
      connection.commit();
      assertThatThrownBy(() -> journal.committing(connection, "xK7Q"))
          .isInstanceOf(LateCommitException.class)
          .hasMessageContaining("treats the key 'xK7Q' as equal to another key; give tx_id");
      connection.rollback();
    }

    assertThat(journal.hasCommitted(source, "xK7Q")).isEmpty();
    journal.forget(source, List.of("xK7Q"));
    assertThat(journal.hasCommitted(source, "Xk7q")).contains(true);
    journal.forget(source, List.of("Xk7q"));
    assertThat(journal.hasCommitted(source, "xK7Q")).contains(false);
  }

  @Test
  void workThatContinuesAfterItsTransactionEndedDoesNotCommit() throws Exception {
    try (Connection connection = transaction()) {
      journal.committing(connection, "whole", same -> {});
      connection.commit();
      assertThatThrownBy(
              () -> journal.committing(connection, "broken", CaughtErrors::endTransaction))
          .isInstanceOf(SQLException.class);
      connection.rollback();
    }

    assertThat(journal.hasCommitted(source, "whole")).contains(true);
    assertThat(journal.hasCommitted(source, "broken")).contains(false);
  }

  @Test
  void whoAsksFirstDecidesThatTheTransactionCannotCommit() throws Exception {
    assertThat(journal.hasCommitted(source, "late")).contains(false);

    try (Connection connection = transaction()) {
      assertThatThrownBy(() -> journal.committing(connection, "late"))
          .isInstanceOf(LateCommitException.class)
          .hasMessageContaining("do the work again");
      connection.rollback();
    }
    assertThat(journal.hasCommitted(source, "late")).contains(false);
  }

  /**
   * A check-back waits for the committing transaction, and reports no outcome if the wait times
   * out.
   */
  @Test
  void aTransactionThatIsCommittingIsWaitedFor() throws Exception {
    try (Connection connection = transaction()) {
      journal.committing(connection, "soon");
      CompletableFuture<Optional<Boolean>> answer = new CompletableFuture<>();
      Thread asking =
          new Thread(() -> {
            try {
              answer.complete(journal.hasCommitted(source, "soon"));
            } catch (SQLException e) {
              answer.completeExceptionally(e);
            }
          });
      asking.start();
      assertThat(answer.get(1, TimeUnit.MINUTES)).isEmpty();
      connection.commit();
    }
    assertThat(journal.hasCommitted(source, "soon")).contains(true);
  }

  @Test
  void itsNameStays() throws Exception {
    try (Connection connection = source.getConnection()) {
      JournalTable table = new JournalTable(TableSchema.DEFAULT, connection);
      String name = table.name();

      assertThat(table.name()).isEqualTo(name).hasSize(12);
      assertThat(table.names()).containsExactly(name);
    }
  }

  @Test
  void whatCannotBeKeptIsRefused() throws Exception {
    try (Connection connection = transaction()) {
      assertThatThrownBy(() -> journal.committing(connection, ""))
          .isInstanceOf(IllegalArgumentException.class);
      assertThatThrownBy(() -> journal.committing(connection, "k".repeat(65)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("65");
    }
    try (Connection connection = source.getConnection()) {
      assertThatThrownBy(() -> journal.committing(connection, "k"))
          .isInstanceOf(IllegalStateException.class);
    }
    assertThatThrownBy(() -> Journal.inSchema("a;b")).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void anUncommittedRowIsNoOutcomeAtAnyIsolationLevel() throws Exception {
    try (Connection open = transaction();
        Connection reader = source.getConnection()) {
      journal.committing(open, "open");
      reader.setTransactionIsolation(Connection.TRANSACTION_READ_UNCOMMITTED);
      assertThat(new JournalTable(TableSchema.DEFAULT, reader).readCommitted("open")).isEmpty();
      assertThat(reader.getTransactionIsolation())
          .isEqualTo(Connection.TRANSACTION_READ_UNCOMMITTED);
    }
  }

  private Connection transaction() throws SQLException {
    Connection connection = source.getConnection();
    connection.setAutoCommit(false);
    return connection;
  }
}
