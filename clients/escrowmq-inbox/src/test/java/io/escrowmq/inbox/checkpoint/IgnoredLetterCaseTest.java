package io.escrowmq.inbox.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.EmulatedDatabases;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer's tables in a database whose text columns ignore letter case. */
class IgnoredLetterCaseTest {

  private static final byte[] CONTENT = {1};
  private static final String CONFLICT = "as equal to another key";

  private final DataSource source = EmulatedDatabases.emulate("Regular;IGNORECASE=TRUE", "H2");
  private final Inbox inbox = Inbox.create();
  private Connection connection;

  @BeforeEach
  void createTables() throws SQLException {
    connection = source.getConnection();
    Sql.on(connection)
        .update(
            TableSchema.DEFAULT.script(
                DatabaseVendor.H2,
                ApplicationTable.INBOX,
                ApplicationTable.STEP,
                ApplicationTable.INBOX_CHECKPOINT));
    inbox.once(source, "credit", "Xk7q", CONTENT, same -> {});
  }

  @AfterEach
  void close() throws SQLException {
    connection.close();
  }

  @Test
  void aMessageIsNotTakenForTheDuplicateOfAnother() throws SQLException {
    assertThat(inbox.once(source, "credit", "Xk7q", CONTENT, same -> {})).isFalse();
    assertThatThrownBy(() -> inbox.once(source, "credit", "xK7Q", CONTENT, same -> {}))
        .hasMessageContaining(CONFLICT);
    assertThatThrownBy(() -> inbox.once(source, "Credit", "Xk7q", CONTENT, same -> {}))
        .hasMessageContaining(CONFLICT);
  }

  @Test
  void cleaningAGroupSparesAnother() throws SQLException {
    Sql.on(connection).update("update escrow_inbox set processed_at_ms = 1");

    assertThat(inbox.clean(source, "Credit", Duration.ofDays(1))).isZero();
    assertThat(inbox.clean(source, "credit", Duration.ofDays(1))).isOne();
  }

  @Test
  void aStepDoesNotGetTheStateOfAnother() throws SQLException {
    Fence fence = Fence.create();
    connection.setAutoCommit(false);
    fence.lock(connection, "step");
    fence.write(connection, "step", new Fence.Row(Fence.State.DONE, "1"));

    assertThat(fence.lock(connection, "step").state()).isEqualTo(Fence.State.DONE);
    assertThatThrownBy(() -> fence.lock(connection, "STEP")).hasMessageContaining(CONFLICT);
  }

  @Test
  void aGroupUsesNeitherTheRowsNorTheCheckpointOfAnother() throws SQLException {
    CheckpointTable own = new CheckpointTable(CheckpointDatabase.of(source), "credit", "a", "");
    CheckpointTable other = new CheckpointTable(CheckpointDatabase.of(source), "Credit", "a", "");
    own.replace(
        connection, own.read(connection), new CheckpointBroker.Checkpoint(1, 2, 3, "0"), List.of());

    assertThat(own.read(connection).checkpoint().id()).isEqualTo(3);
    assertThatThrownBy(() -> other.read(connection)).hasMessageContaining(CONFLICT);
    assertThat(own.hasProcessed(connection, List.of("Xk7q"))).isTrue();
    assertThat(own.hasProcessed(connection, List.of("xK7Q"))).isFalse();
    assertThat(other.hasProcessed(connection, List.of("Xk7q"))).isFalse();
  }
}
