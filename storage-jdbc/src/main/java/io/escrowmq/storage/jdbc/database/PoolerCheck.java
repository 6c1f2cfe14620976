package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import java.sql.SQLException;
import java.util.function.IntSupplier;
import org.jdbi.v3.core.Handle;
import org.postgresql.PGConnection;

/**
 * Refuses a connection pooler that shares PostgreSQL's sessions among its clients. Locks, the
 * schema and the durability settings belong to a session, so behind such a pooler two servers could
 * own one store, and a statement could reach the tables of another shard.
 */
public final class PoolerCheck {

  private static final int ROUNDS = 3;

  private PoolerCheck() {}

  /**
   * Checks that each connection keeps its own database session. Opens a second connection for the
   * check only if the first connection goes through a pooler.
   *
   * @param handle a connection that is not in a transaction
   * @throws StorageException.Unavailable if a pooler does not keep sessions
   */
  public static void requireSessions(ConnectionFactory connectionFactory, Handle handle)
      throws SQLException {
    if (!handle.getConnection().isWrapperFor(PGConnection.class)
        || DatabaseProduct.of(handle).kind() != DatabaseProduct.Kind.POSTGRESQL) {
      return;
    }
    // A pooler gives clients process ids of its own, to route cancel requests. So there is a pooler
    // if the driver's process id differs from the one that the database reports.
    if (handle.getConnection().unwrap(PGConnection.class).getBackendPID() != session(handle)) {
      try (Handle other = connectionFactory.open("schema")) {
        requireSessions(() -> session(handle), () -> session(other));
      }
    }
  }

  /** Requires that each of two connections keeps a session of its own across transactions. */
  static void requireSessions(IntSupplier first, IntSupplier second) {
    int ofFirst = first.getAsInt();
    int ofSecond = second.getAsInt();
    boolean kept = ofFirst != ofSecond;
    for (int round = 0; kept && round < ROUNDS; round++) {
      kept = second.getAsInt() == ofSecond && first.getAsInt() == ofFirst;
    }
    if (!kept) {
      throw StorageException.fatal(
          "a connection pooler between this server and the database does not keep sessions",
          "Connect to the database directly, or set pool_mode = session in PgBouncer.");
    }
  }

  private static int session(Handle handle) {
    return handle.select("select pg_backend_pid()").mapTo(int.class).one();
  }
}
