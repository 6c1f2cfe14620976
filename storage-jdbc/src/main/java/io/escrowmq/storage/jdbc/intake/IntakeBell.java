package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.database.Connections;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wakes an idle mover with database notifications. Every notifying commit takes a lock that all such commits share, so applications notify only while a row in the table of movers says that a mover is asleep, which under load is never the case. An application that commits between a poll of the intake and the update of that row does not notify; the next poll finds its rows. <p>Not thread-safe.
 */
public final class IntakeBell {

  private static final Logger LOG = LoggerFactory.getLogger(IntakeBell.class);
  private static final String CHANNEL = "escrowmq_intake";

  private final IntakeRows rows;
  private final Connections connections;
  private @Nullable Handle listening;
  private boolean asleep;

  public IntakeBell(IntakeRows rows, Connections connections) {
    this.rows = rows;
    this.connections = connections;
  }

  /**
   * Waits until the timeout or until a notification arrives.
   */
  public void await(Duration atMost, boolean idle) {
    if (!idle || !calls()) {
      wake();
      pause(atMost);
      return;
    }
    if (!asleep) {
      if (!sleep()) {
        pause(atMost);
      }
      // Rows that were committed before the mover was marked as asleep caused no notification, so
      // poll first.
      return;
    }
    listen(atMost);
  }

  /**
   * Closes the listening connection.
   */
  public void close() {
    wake();
    drop();
  }

  private boolean calls() {
    return connections.knownDialect().filter(dialect -> dialect.intake().calls()).isPresent();
  }

  private boolean sleep() {
    try {
      if (listening == null) {
        Handle opened = connections.open("intake");
        listening = opened;
        opened.execute("listen " + CHANNEL);
      }
      mark(true);
      asleep = true;
      return true;
    } catch (SQLException | JdbiException | StorageException e) {
      LOG.debug("notifications are unavailable, polling instead", e);
      drop();
      return false;
    }
  }

  private void wake() {
    if (asleep) {
      asleep = false;
      try {
        mark(false);
      } catch (StorageException e) {
        LOG.debug("applications keep notifying until the mover's next sleep has ended", e);
      }
    }
  }

  private void mark(boolean sleeps) {
    int _ =
        rows.update(
            "insert into "
                + rows.table("_mover")
                + " as mover (part, asleep) values (?, ?) on conflict (part) do update set asleep ="
                + " excluded.asleep where mover.asleep <> excluded.asleep",
            rows.scope().part(),
            sleeps);
  }

  private void listen(Duration atMost) {
    Handle handle = listening;
    try {
      if (handle == null) {
        pause(atMost);
        return;
      }
      int patienceMs = (int) Math.max(1, atMost.toMillis());
      var _ = handle.getConnection().unwrap(PGConnection.class).getNotifications(patienceMs);
    } catch (SQLException e) {
      LOG.debug("the connection for notifications was lost, polling instead", e);
      drop();
      asleep = false;
    }
  }

  private static void pause(Duration atMost) {
    LockSupport.parkNanos(atMost.toNanos());
  }

  private void drop() {
    Handle handle = listening;
    listening = null;
    if (handle != null) {
      try {
        handle.close();
      } catch (JdbiException e) {
        LOG.debug("closing a connection failed, which is normal for a broken connection", e);
      }
    }
  }
}
