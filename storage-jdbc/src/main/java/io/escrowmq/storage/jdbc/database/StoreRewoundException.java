package io.escrowmq.storage.jdbc.database;

import io.escrowmq.database.store.writing.StoreHealthTracker;
import java.sql.SQLException;

/**
 * Signals that an open store must not be used any more, because its database has lost acknowledged
 * commits, as after a restore or a failover to a lagging standby.
 */
public final class StoreRewoundException extends SQLException {

  private static final long serialVersionUID = 1L;

  private final boolean recorded;

  /**
   * Creates the exception.
   *
   * @param recorded true if the loss is recorded in the store, which can be opened again at once;
   *     false if the tables were replaced under the running server, and may still be incomplete
   */
  public StoreRewoundException(boolean recorded) {
    super(StoreHealthTracker.describeRewind(recorded));
    this.recorded = recorded;
  }

  public boolean isRecorded() {
    return recorded;
  }
}
