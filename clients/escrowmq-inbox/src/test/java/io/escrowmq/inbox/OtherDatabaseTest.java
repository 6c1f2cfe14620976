package io.escrowmq.inbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.journal.Journal;
import io.escrowmq.tables.EmulatedDatabases;
import io.escrowmq.tables.SqlErrors;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** The habits of single databases that the common contracts do not show. */
class OtherDatabaseTest {
  private static final String DB2 = "DB2/LINUXX8664";

  /** Db2 pads the shorter text with spaces before it compares, as H2 does for this type. */
  @Test
  void aKeyThatDb2EquatesIsNotTakenForADuplicate() throws SQLException {
    DataSource db2 = EmulatedDatabases.emulate("DB2", DB2);
    try (Connection connection = db2.getConnection()) {
      Sql.on(connection).update(Inbox.ddl(DB2).replaceFirst("(message_key +)varchar", "$1char"));
    }
    assertThat(Inbox.create().once(db2, "bank", "a", new byte[1], same -> {})).isTrue();
    assertThat(Inbox.create().once(db2, "bank", "a", new byte[1], same -> {})).isFalse();

    assertThatThrownBy(() -> Inbox.create().once(db2, "bank", "a ", new byte[1], same -> {}))
        .hasMessageContaining("as equal to another key");
  }

  /** H2 keeps the lock of "for update", so the row's time shows the update that Db2 needs. */
  @Test
  void aStepOnDb2IsLockedByAnUpdate() throws SQLException {
    assertThat(Fence.ddl(DB2)).contains("clob(");
    try (Connection connection = EmulatedDatabases.emulate("DB2", DB2).getConnection()) {
      Sql.on(connection).update(Fence.ddl(DB2));
      Sql.on(connection).update("insert into escrow_step values ('a', 'DONE', '1', 0)");
      connection.setAutoCommit(false);

      assertThat(Fence.create().lock(connection, "a").state()).isEqualTo(Fence.State.DONE);

      assertThat(Sql.on(connection).texts("select processed_at_ms from escrow_step"))
          .doesNotContain("0");
    }
  }

  @Test
  void theErrorsOfAFormerPrimaryAreRecognized() {
    assertThat(
            SqlErrors.isReadOnly(
                new SQLException("ORA-16000: open for read-only access", "72000", 16000)))
        .isTrue();
    assertThat(SqlErrors.isReadOnly(new SQLException("the database is read-only", "S0002", 3906)))
        .isTrue();
    // MySQL has an unrelated error with that number.
    assertThat(SqlErrors.isReadOnly(new SQLException("another error", "HY000", 3906))).isFalse();
  }

  @Test
  void aCheckBackLeavesTheTimeoutOfAnH2Session() throws SQLException {
    try (Connection connection = EmulatedDatabases.emulate("Regular", "H2").getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(Journal.ddl());

      assertThat(Journal.create().hasCommitted(connection, "open")).contains(false);

      assertThat(statement.getQueryTimeout()).isZero();
    }
  }
}
