package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import java.sql.Connection;
import java.sql.SQLException;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleCallback;
import org.jdbi.v3.core.JdbiException;

/**
 * The pooled connections of a store, for reads and for the writes that bypass the store's writer:
 * those of leases. Work is retried after a serialization failure. Thread-safe.
 */
public final class ReaderPool implements SqlReads, AutoCloseable {

  /**
   * The lock timeout in a shard's own tables. Without one, a read would wait until its socket times
   * out. That discards the connections of all shards, and leaves a waiting session in the database.
   */
  private static final int SHARD_LOCK_TIMEOUT_S = 10;

  private final ConnectionFactory connectionFactory;
  private final ConnectionPool pool;
  private volatile boolean closed;

  /** Creates the pool for the reads of one store. */
  public ReaderPool(ConnectionFactory connectionFactory) {
    this(
        connectionFactory,
        "reader",
        connectionFactory.options().readerConnections(),
        connectionFactory.shard().isPresent() ? SHARD_LOCK_TIMEOUT_S : 0);
  }

  /**
   * Creates a pool.
   *
   * @param role the connections' purpose, for the database's list of sessions
   * @param lockTimeoutS the longest wait of a statement for a lock; 0 for the database's default
   */
  public ReaderPool(ConnectionFactory connectionFactory, String role, int size, int lockTimeoutS) {
    this.connectionFactory = connectionFactory;
    int isolation =
        connectionFactory
            .knownDialect()
            .map(SqlDialect::readerIsolation)
            .orElse(Connection.TRANSACTION_READ_COMMITTED);
    this.pool =
        new ConnectionPool(
            new ConnectionPool.Settings("escrowmq-" + role + "s", 1, size, isolation),
            connectionFactory.primary(),
            () -> open(connectionFactory, role, lockTimeoutS),
            connectionFactory::jdbi);
  }

  private static Connection open(ConnectionFactory connectionFactory, String role, int lockTimeoutS)
      throws SQLException {
    Handle handle = connectionFactory.open(role);
    try {
      if (lockTimeoutS > 0) {
        connectionFactory.dialect().limitLockWaits(handle, lockTimeoutS);
      }
      return handle.getConnection();
    } catch (JdbiException e) {
      handle.getConnection().close();
      throw SqlFailure.unwrap(e);
    }
  }

  @Override
  public <T> T read(HandleCallback<T, SQLException> read) {
    T result = run("the database did not answer a read", () -> pool.read(read));
    connectionFactory.requireReplicatedState();
    return result;
  }

  /** Runs work that commits changes. After a failure, the changes may have been committed. */
  public <T> T write(HandleCallback<T, SQLException> write) {
    return run("the database did not confirm a write", () -> pool.write(write));
  }

  private <T> T run(String failureDescription, SerializationRetrier.Work<T> work) {
    checkOpen();
    try {
      return SerializationRetrier.withRetries(work);
    } catch (SQLException e) {
      checkOpen();
      throw SqlFailure.unavailable(failureDescription, e);
    }
  }

  public ConnectionFactory connectionFactory() {
    return connectionFactory;
  }

  @Override
  public void checkOpen() {
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  @Override
  public void close() {
    closed = true;
    pool.close();
  }
}
