package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import java.sql.Connection;
import java.sql.SQLException;
import org.jdbi.v3.core.HandleCallback;

/**
 * The pooled connections of a store, for reads and for the writes that bypass the store's writer:
 * those of leases and intakes. Work is retried after a serialization failure. Thread-safe.
 */
public final class ReaderPool implements SqlReads, AutoCloseable {

  private final ConnectionFactory connectionFactory;
  private final ConnectionPool pool;
  private volatile boolean closed;

  public ReaderPool(ConnectionFactory connectionFactory) {
    this.connectionFactory = connectionFactory;
    int isolation =
        connectionFactory
            .knownDialect()
            .map(SqlDialect::readerIsolation)
            .orElse(Connection.TRANSACTION_READ_COMMITTED);
    int size = connectionFactory.options().readerConnections();
    this.pool =
        new ConnectionPool(
            new ConnectionPool.Settings("escrowmq-readers", 1, size, isolation),
            connectionFactory.primary(),
            () -> connectionFactory.open("reader").getConnection(),
            connectionFactory::jdbi);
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
