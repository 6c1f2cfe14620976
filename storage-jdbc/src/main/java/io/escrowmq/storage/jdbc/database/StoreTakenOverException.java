package io.escrowmq.storage.jdbc.database;

import java.sql.SQLException;

/**
 * Signals that the database is not in the state in which its owner left it, because another server
 * now owns the store.
 */
public final class StoreTakenOverException extends SQLException {

  private static final long serialVersionUID = 1L;

  public StoreTakenOverException(String what) {
    super(what + ": another server has taken the store over");
  }
}
