package io.escrowmq.storage.jdbc.database;

import java.sql.SQLException;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleCallback;
import org.jdbi.v3.core.JdbiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads that all see the database as it was when they began, in one transaction on a dedicated
 * connection. The database retains the old versions of all rows during that time. Not thread-safe.
 */
public final class SnapshotReads implements SqlReads, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotReads.class);

  private final Handle handle;

  private SnapshotReads(Handle handle) {
    this.handle = handle;
  }

  /** Begins the transaction; throws {@code Unavailable} if the database does not answer. */
  public static SnapshotReads begin(ConnectionFactory connectionFactory) {
    try {
      Handle handle = connectionFactory.openExisting("backup");
      try {
        connectionFactory.dialect().beginSnapshot(handle);
      } catch (SQLException | JdbiException e) {
        handle.close();
        throw e;
      }
      return new SnapshotReads(handle);
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the database did not begin a snapshot", e);
    }
  }

  @Override
  public <T> T read(HandleCallback<T, SQLException> read) {
    try {
      return read.withHandle(handle);
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the database did not answer a read of the snapshot", e);
    }
  }

  /** Does nothing, because a snapshot remains usable after the store is closed. */
  @Override
  public void checkOpen() {}

  @Override
  public void close() {
    try (handle) {
      handle.rollback();
    } catch (JdbiException e) {
      LOG.warn("the snapshot's transaction could not be ended: {}", SqlFailure.firstLine(e));
    }
  }
}
