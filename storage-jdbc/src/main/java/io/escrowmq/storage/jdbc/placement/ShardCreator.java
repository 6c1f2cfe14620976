package io.escrowmq.storage.jdbc.placement;

import io.escrowmq.database.store.ShardCountCheck;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.LeasedShard;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.database.SchemaNames;
import io.escrowmq.storage.jdbc.database.SerializationRetrier;
import io.escrowmq.storage.jdbc.database.SessionLocks;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;

/**
 * Adds shards to a shared database. A lease makes a shard known to all servers, and is never
 * removed, so the leases are inserted only when the tables of all new shards are usable.
 */
public final class ShardCreator {
  static final String INSERT_LEASE =
      "insert into mq_lease (shard, schema_name, server, epoch, address, until_ms)"
          + " values (?, ?, '', 0, '', 0)";

  private static final Duration PAUSE = Duration.ofMillis(50);
  private static final long SETUP_LOCK_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(1);

  private final ConnectionFactory connectionFactory;
  private final Handle handle;
  private final String schema;

  /** The handle must be connected to the URL's schema, and hold the setup lock. */
  public ShardCreator(ConnectionFactory connectionFactory, Handle handle, String schema) {
    this.connectionFactory = connectionFactory;
    this.handle = handle;
    this.schema = schema;
  }

  /**
   * Acquires the setup lock, and creates the tables that servers share if they are missing.
   *
   * @param handle a connection to the URL's schema, which holds the lock until it is closed
   */
  static ShardCreator prepare(ConnectionFactory connectionFactory, Handle handle, TimeSource time)
      throws SQLException {
    String schema = connectionFactory.schema(handle);
    if (schema == null) {
      throw new SQLException("the schema of the database URL does not exist", "3F000");
    }
    connectionFactory.requireSupported(handle);
    acquireSetupLock(handle, connectionFactory, time);
    new SchemaManager(connectionFactory, SchemaManager.CLUSTER).prepare(handle);
    return new ShardCreator(connectionFactory, handle, schema);
  }

  /**
   * Acquires the setup lock, so that servers that start together create missing objects one at a
   * time. Creating the migration history fails if another session creates it concurrently. The lock
   * is released with the connection.
   */
  private static void acquireSetupLock(
      Handle handle, ConnectionFactory connectionFactory, TimeSource time) throws SQLException {
    long beganNs = time.nanos();
    Optional<SessionLocks> locks = connectionFactory.dialect().locks();
    while (locks.isPresent() && !locks.get().tryLockSetup(handle)) {
      if (time.nanos() - beganNs > SETUP_LOCK_TIMEOUT_NS) {
        throw new SQLException(
            "another server has held the setup lock for more than a minute", "55P03");
      }
      time.sleep(PAUSE);
    }
  }

  public void grow(int leases, int shards) throws SQLException {
    ShardLayoutCheck layout = new ShardLayoutCheck(connectionFactory, handle);
    ShardCountCheck.check(leases, shard -> layout.shardHasData(schema, shard), shards);
    if (leases == 0) {
      layout.requireNoHiddenStore(schema);
    }
    boolean migrates = connectionFactory.options().schema() == JdbcOptions.SchemaPolicy.MIGRATE;
    for (int shard = 0; shard < shards; shard++) {
      if (migrates) {
        createSchema(SchemaNames.ofShard(schema, shard));
      }
      // In a new store, the first owners create the tables in parallel.
      if (shard >= leases && (leases > 0 || !migrates)) {
        requireUsable(shard, migrates);
      }
    }
    for (int shard = leases; shard < shards; shard++) {
      createIfAbsent(INSERT_LEASE, shard, SchemaNames.ofShard(schema, shard));
    }
  }

  /** Creates the tables of a shard, but no lease, and verifies that the server can use them. */
  void createTables(int shard) throws SQLException {
    boolean migrates = connectionFactory.options().schema() == JdbcOptions.SchemaPolicy.MIGRATE;
    if (migrates) {
      createSchema(SchemaNames.ofShard(schema, shard));
    }
    requireUsable(shard, migrates);
  }

  /**
   * Whether a shard's tables exist. A denied table counts as missing, as MySQL hides which it is.
   */
  boolean hasTables(int shard) throws SQLException {
    String versions = connectionFactory.quoted(SchemaNames.ofShard(schema, shard)) + ".mq_schema";
    try {
      return SerializationRetrier.withRetries(
          () -> handle.select("select count(*) > 0 from " + versions).mapTo(boolean.class).one());
    } catch (SQLException e) {
      if (SqlFailure.isMissingTable(e)
          || SqlFailure.isMissingSchema(e)
          || SqlFailure.isMissingPrivilege(e)) {
        return false;
      }
      throw e;
    }
  }

  private void requireUsable(int shard, boolean migrates) throws SQLException {
    String name = SchemaNames.ofShard(schema, shard);
    ConnectionFactory ofShard =
        connectionFactory.forShard(new LeasedShard(name, schema, new ShardLease(shard, "", 0)), 1);
    String prefix = connectionFactory.quoted(name) + ".";
    try (Handle inShard = ofShard.open("schema")) {
      if (!migrates) {
        // Only a qualified name distinguishes a denied schema from missing tables.
        String _ = firstColumn(prefix + "mq_schema");
      }
      new SchemaManager(ofShard, SchemaManager.STORE).prepare(inShard);
      for (String table : ShardGrants.writtenTables(ofShard.dialect().vendor())) {
        requireWritable(prefix + table);
      }
    } catch (SQLException | JdbiException e) {
      SQLException failure = SqlFailure.unwrap(e);
      if (SqlFailure.isMissingTable(failure)
          || SqlFailure.isMissingSchema(failure)
          || SqlFailure.isMissingPrivilege(failure)) {
        throw unprepared(shard, failure);
      }
      throw failure;
    }
  }

  /** Lets the database check the privileges, with statements that affect no row. */
  void requireWritable(String table) throws SQLException {
    String column = firstColumn(table);
    for (String statement :
        List.of(
            "insert into %1$s select * from %1$s".formatted(table),
            "update %1$s set %2$s = %2$s".formatted(table, column),
            "delete from " + table)) {
      int _ = SerializationRetrier.withRetries(() -> handle.execute(statement + " where 1 = 0"));
    }
  }

  private String firstColumn(String table) throws SQLException {
    return SerializationRetrier.withRetries(() ->
        handle
            .select("select * from " + table + " where 1 = 0")
            .scanResultSet((rows, context) -> {
              try (context) {
                return rows.get().getMetaData().getColumnName(1);
              }
            }));
  }

  private StorageException unprepared(int shard, SQLException failure) {
    String user = connectionFactory.options().username();
    boolean isHome = connectionFactory.options().name().equals(PlacementReport.HOME_DATABASE);
    return StorageException.refused(
        "no shard was added, because shard %s lacks tables or grants in the schema %s: %s"
            .formatted(shard, SchemaNames.ofShard(schema, shard), SqlFailure.firstLine(failure)),
        ("Have an administrator run the script that './mq storage ddl --vendor %s --schema %s%s --add-shard %s"
                + " --grant-to %s' prints, or only its grants if the tables exist, and try again."
                + " If you raised escrowmq.cluster.shards, you can also restore its former value.")
            .formatted(
                connectionFactory.dialect().vendor(),
                schema,
                isHome ? "" : " --database " + connectionFactory.options().name(),
                shard,
                user.isEmpty() ? "ROLE" : user),
        failure);
  }

  private void createSchema(String name) throws SQLException {
    try {
      createIfAbsent("create schema if not exists " + connectionFactory.quoted(name));
    } catch (SQLException e) {
      connectionFactory.throwIfSchemaIsDenied(name, e);
      throw e;
    }
  }

  /**
   * Executes a statement that creates something, and ignores the duplicate if another server
   * created it concurrently.
   */
  private void createIfAbsent(String statement, Object... values) throws SQLException {
    try {
      int _ = SerializationRetrier.withRetries(() -> handle.execute(statement, values));
    } catch (SQLException e) {
      if (!SqlFailure.isDuplicate(e)) {
        throw e;
      }
    }
  }
}
