package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.StorageException;
import java.sql.SQLException;
import org.jdbi.v3.core.HandleCallback;

/** Runs reads on a store's tables. */
public interface SqlReads {

  /**
   * Runs a read.
   *
   * @throws StorageException.Closed if the store was closed
   * @throws StorageException.Unavailable if the database does not answer
   */
  <T> T read(HandleCallback<T, SQLException> read);

  /** Fails if the store was closed. */
  void checkOpen();
}
