package io.escrowmq.inbox.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.inbox.checkpoint.CheckpointBroker.Response;
import io.escrowmq.inbox.checkpoint.CheckpointBroker.Status;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.EmulatedDatabases;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableOwner;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

/** A busy listener's transactions must not pay for a query of the checkpoint. */
class IdleConnectionCheckTest {

  private final DataSource source = EmulatedDatabases.emulate("Regular", "H2");
  private final AtomicLong millis = new AtomicLong();
  private final CheckpointSession session =
      new Checkpointer(
              "credit",
              "broker-a",
              "instance",
              CheckpointDatabase.of(source),
              request -> new Response(Status.ACCEPTED, 0, 0, Optional.empty()),
              () -> new TableOwner("production", "mq1"),
              () -> TimeUnit.MILLISECONDS.toNanos(millis.get()))
          .newSession();

  @Test
  void aConnectionIsCheckedAgainOnlyAfterItWasIdle() throws SQLException {
    try (Connection connection = source.getConnection()) {
      Sql sql = Sql.on(connection);
      sql.update(
          TableSchema.DEFAULT.script(
              DatabaseVendor.H2, ApplicationTable.INBOX, ApplicationTable.INBOX_CHECKPOINT));
      assertThat(session.checkpoint()).isTrue();
      session.begin(connection).verify(connection);
      sql.update("drop table escrow_inbox_checkpoint"); // so that a check fails

      for (int i = 0; i < 3; i++) {
        millis.addAndGet(99);
        session.begin(connection).verify(connection);
      }

      millis.addAndGet(100);
      CheckpointSession.Transaction afterPause = session.begin(connection);
      assertThatThrownBy(() -> afterPause.verify(connection))
          .isInstanceOf(SQLException.class)
          .hasMessageContaining("escrow_inbox_checkpoint");
    }
  }
}
