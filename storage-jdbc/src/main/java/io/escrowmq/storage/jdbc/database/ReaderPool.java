package io.escrowmq.storage.jdbc.database;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.StorageException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.concurrent.Semaphore;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleCallback;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;

/** A pool of connections for reads. Thread-safe. */
public final class ReaderPool implements SqlReads, AutoCloseable {

  private static final long CONNECTION_TIMEOUT_MS = 3_000;

  private final ConnectionFactory connectionFactory;
  private final HikariDataSource pool;
  private final Jdbi jdbi;
  private final Semaphore unpooledPermits;
  private volatile boolean closed;

  public ReaderPool(ConnectionFactory connectionFactory) {
    JdbcOptions options = connectionFactory.options();
    this.connectionFactory = connectionFactory;
    this.unpooledPermits = new Semaphore(options.readerConnections());
    HikariConfig config = new HikariConfig();
    config.setPoolName("escrowmq-readers");
    config.setDataSource(new PlainDataSource(connectionFactory, "reader"));
    config.setMaximumPoolSize(options.readerConnections());
    config.setMinimumIdle(1);
    config.setConnectionTimeout(CONNECTION_TIMEOUT_MS);
    config.setValidationTimeout(CONNECTION_TIMEOUT_MS / 2);
    config.setInitializationFailTimeout(-1);
    // Set the isolation level explicitly. Otherwise the pool reads the level from its first
    // connection, and never recovers if the database fails at that moment.
    int isolation =
        connectionFactory
            .knownDialect()
            .map(SqlDialect::readerIsolation)
            .orElse(Connection.TRANSACTION_READ_COMMITTED);
    config.setTransactionIsolation(Integer.toString(isolation));
    this.pool = new HikariDataSource(config);
    this.jdbi = connectionFactory.jdbi(pool::getConnection);
  }

  /** Runs a read on a pooled connection, and retries it after a serialization failure. */
  @Override
  public <T> T read(HandleCallback<T, SQLException> read) {
    checkOpen();
    try (Handle handle = jdbi.open()) {
      return SerializationRetrier.withRetries(() -> read.withHandle(handle));
    } catch (SQLException | JdbiException e) {
      if (SqlFailure.unwrap(e) instanceof SQLTransientConnectionException noConnection) {
        return readUnpooled(read, noConnection);
      }
      checkOpen();
      throw SqlFailure.unavailable("the database did not answer a read", e);
    }
  }

  /**
   * Runs a read on an unpooled connection if the pool has no connections at all. During an outage
   * the pool waits longer and longer between attempts to reconnect, so the database may be back
   * well before the pool notices.
   */
  private <T> T readUnpooled(
      HandleCallback<T, SQLException> read, SQLTransientConnectionException cause) {
    checkOpen();
    boolean isEmpty = pool.getHikariPoolMXBean().getTotalConnections() == 0;
    if (!isEmpty || !unpooledPermits.tryAcquire()) {
      throw SqlFailure.unavailable("the database did not answer a read", cause);
    }
    try (Handle handle = connectionFactory.openExisting("reader")) {
      return SerializationRetrier.withRetries(() -> read.withHandle(handle));
    } catch (SQLException | JdbiException e) {
      checkOpen();
      throw SqlFailure.unavailable("the database did not answer a read", e);
    } finally {
      unpooledPermits.release();
    }
  }

  public ConnectionFactory connectionFactory() {
    return connectionFactory;
  }

  @Override
  public Object id(HoldId id) {
    return connectionFactory.dialect().id(HoldIdCodec.uuid(id));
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
