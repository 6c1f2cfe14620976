package io.escrowmq.storage.jdbc.database;

import java.sql.SQLException;

/** Signals that another server holds the store's lock or lease, or has written to the store. */
public final class StoreTakenOverException extends SQLException {

  private static final long serialVersionUID = 1L;

  public StoreTakenOverException(String what) {
    super(what + ": another server has taken the store over");
  }
}
