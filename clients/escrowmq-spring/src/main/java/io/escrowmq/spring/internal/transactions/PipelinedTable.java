package io.escrowmq.spring.internal.transactions;

import io.escrowmq.tables.internal.DatabaseLogin;
import io.escrowmq.tables.internal.GuardedInsert;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows the table that an insert on PostgreSQL must reach if it shares the round trip of the
 * commit, where its result arrives too late to check. Thread-safe.
 */
public final class PipelinedTable {
  private static final Logger log = LoggerFactory.getLogger(PipelinedTable.class);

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

  /**
   * The table that a login reaches.
   *
   * @param name the name with its schema
   * @param location the server, the database and the schema
   */
  public record Target(String name, String location, DatabaseLogin login) {}

  /** A tenant's table is known only from the result of the insert. */
  public PipelinedTable(DatabaseAccess database, String table) {
    this.table = database.qualified(table);
    this.enabled = !database.listsTenants();
  }

  /** Returns empty if the insert needs a round trip of its own. */
  public Optional<Target> reachedBy(Connection connection) throws SQLException {
    if (!enabled) {
      return Optional.empty();
    }
    DatabaseLogin login = DatabaseLogin.of(connection);
    Optional<Target> target = targets.get(login);
    return target == null ? identify(connection, login) : target;
  }

  private Optional<Target> identify(Connection connection, DatabaseLogin login)
      throws SQLException {
    if (targets.size() >= MAX_LOGINS) {
      forget();
    }
    Sql sql = Sql.on(connection);
    if (sql.text(IS_POSTGRES).isEmpty()) {
      targets.put(login, Optional.empty());
      return Optional.empty();
    }
    Sql.Mapper<ResultSet, Target> reader =
        row -> new Target(row.getString(1), login.server() + " " + row.getString(2), login);
    Optional<Target> target = sql.query(IDENTIFY, reader, table).stream().findFirst();
    if (target.isPresent()) {
      targets.put(login, target);
    }
    return target;
  }

  public void onFailure(SQLException failure) {
    forget();
    if (enabled && GuardedInsert.WRONG_TABLE.equals(failure.getSQLState())) {
      enabled = false;
      log.warn(
          "Inserts into {} get a round trip of their own, because transactions reach it in different schemas",
          table);
    }
  }

  public void forget() {
    targets.clear();
  }
}
