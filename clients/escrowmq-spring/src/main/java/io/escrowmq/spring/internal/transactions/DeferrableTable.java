package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether an insert into a messaging table may wait for the commit, and knows the table
 * that such an insert must reach. Thread-safe.
 */
public final class DeferrableTable {

  private static final Logger log = LoggerFactory.getLogger(DeferrableTable.class);

  /** After a failure, inserts run at once, so that they report and handle further failures. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Each restart of the database adds a login. */
  private static final int MAX_LOGINS = 64;

  private static final String IS_POSTGRES =
      "select 'yes' where version() like 'PostgreSQL %' and version() not like '%-YB-%'";

  private static final String IDENTIFY =
      "select (pg_identify_object('pg_catalog.pg_class'::regclass, t, 0)).identity, "
          + TableLocator.locationByOid("t")
          + " from to_regclass(?) t where t is not null";

  private final String table;
  private final Map<DatabaseLogin, Optional<Target>> targets = new ConcurrentHashMap<>();
  private volatile boolean enabled;
  private volatile long resumeNanos = System.nanoTime();

  /**
   * The table that a login reaches.
   *
   * @param name the name with its schema
   * @param container the database and the schema, as {@link TableLocator#location} returns them
   */
  public record Target(DatabaseLogin login, String name, String container) {}

  /** A tenant's table is known only from the result of the insert, so tenants defer nothing. */
  public DeferrableTable(DatabaseAccess database, String table) {
    this.table = database.qualified(table);
    this.enabled = !database.listsTenants();
  }

  /** Returns the table for a deferred insert; empty if the insert must run at once. */
  public Optional<Target> targetOn(WatchedConnection watched) throws SQLException {
    if (!enabled || System.nanoTime() - resumeNanos < 0 || !watched.canDeferInsert()) {
      return Optional.empty();
    }
    DatabaseLogin login = DatabaseLogin.of(watched.target());
    Optional<Target> target = targets.get(login);
    return target == null ? identify(watched.target(), login) : target;
  }

  private Optional<Target> identify(Connection connection, DatabaseLogin login)
      throws SQLException {
    if (targets.size() >= MAX_LOGINS) {
      targets.clear();
    }
    Sql sql = Sql.on(connection);
    if (sql.text(IS_POSTGRES).isEmpty()) {
      targets.put(login, Optional.empty());
      return Optional.empty();
    }
    Optional<Target> target =
        sql
            .query(IDENTIFY, row -> new Target(login, row.getString(1), row.getString(2)), table)
            .stream()
            .findFirst();
    if (target.isPresent()) {
      targets.put(login, target);
    }
    return target;
  }

  /** Called when a deferred insert has failed. */
  public void onFailure(SQLException failure) {
    pause();
    if (enabled && GuardedInsert.WRONG_TABLE.equals(failure.getSQLState())) {
      enabled = false;
      log.warn(
          "Inserts into {} no longer wait for the commit, because transactions reach it in different schemas",
          table);
    }
  }

  /** Lets inserts run at once for some seconds. */
  public void pause() {
    resumeNanos = System.nanoTime() + PAUSE_NANOS;
    targets.clear();
  }
}
