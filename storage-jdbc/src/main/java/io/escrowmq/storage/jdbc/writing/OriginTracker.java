package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.history.RewindDetector;
import io.escrowmq.spi.storage.Maintenance.Origin;
import io.escrowmq.storage.jdbc.database.SqlDialect;
import java.util.Optional;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the store's {@link Origin} across the writer's sessions. Any thread may read it. */
public final class OriginTracker {

  private static final Logger LOG = LoggerFactory.getLogger(OriginTracker.class);

  private final boolean sawPreviousOwner;
  private @Nullable Boolean continuous;
  private Optional<String> database = Optional.empty();
  private volatile Optional<Origin> origin = Optional.empty();

  /**
   * Creates the tracker of a store that is being opened.
   *
   * @param sawPreviousOwner whether this server has seen another server commit to the store
   */
  public OriginTracker(boolean sawPreviousOwner) {
    this.sawPreviousOwner = sawPreviousOwner;
  }

  public Optional<Origin> origin() {
    return origin;
  }

  /** Call before the first transaction of each session. */
  void identify(Handle handle, SqlDialect dialect) {
    try {
      database = dialect.origin(handle);
    } catch (JdbiException e) {
      // A compatible product may lack the functions, and a provider may have revoked them.
      LOG.warn(
          "the database does not identify itself, so a restore needs './mq storage declare-rewind': {}",
          e.getMessage());
      database = Optional.empty();
    }
  }

  /** Call with the newest row that a session finds. Only the first session's row is evidence. */
  void onNewest(GroupLog.Newest newest, RewindDetector detector) {
    if (continuous == null) {
      continuous = sawPreviousOwner || detector.knowsHistoryOf(newest.counters().mark());
    }
    boolean proved = continuous;
    origin = database.map(it -> new Origin(it, proved));
  }
}
