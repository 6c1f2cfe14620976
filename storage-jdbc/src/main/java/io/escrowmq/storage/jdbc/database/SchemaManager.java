package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the version of the engine's SQL tables, which are created and upgraded either by the
 * server or by an administrator who runs the same scripts. The version comes from {@code mq_schema}
 * or {@code mq_cluster}, never from Flyway's history.
 */
public final class SchemaManager {

  /** The lowest version that this engine works with. */
  public static final int VERSION = 1;

  /** The version in {@code mq_cluster} of a cluster that has added a database. */
  public static final int MAP_VERSION = 2;

  private static final List<String> VENDORS =
      List.of("postgresql", PlainDialect.VENDOR, "mariadb", MySqlDialect.VENDOR, "h2");
  private static final String FOLDER = "io/escrowmq/storage/jdbc/";
  private static final String H2_NO_DATABASE = "90146";
  private static final int NONE = 0;
  private static final int MAX_ATTEMPTS = 5;
  private static final Logger LOG = LoggerFactory.getLogger(SchemaManager.class);

  /** The tables of a store. */
  public static final TableSet STORE = new TableSet("", "mq_schema", "mq_flyway_history");

  /** The tables that servers share. */
  public static final TableSet CLUSTER =
      new TableSet("-cluster", "mq_cluster", "mq_cluster_history");

  private final ConnectionFactory connectionFactory;
  private final TableSet tableSet;

  public SchemaManager(ConnectionFactory connectionFactory, TableSet tableSet) {
    this.connectionFactory = connectionFactory;
    this.tableSet = tableSet;
  }

  /**
   * A set of related tables: the suffix of the folder with their scripts, the table with their
   * version, and the table with their migration history.
   */
  record TableSet(String suffix, String versions, String history) {}

  public static List<String> vendors() {
    return VENDORS;
  }

  /** Returns the scripts of a known vendor, for administrators who run them manually. */
  public static String script(String vendor) {
    if (!VENDORS.contains(vendor)) {
      throw new IllegalArgumentException(
          "no tables for " + vendor + "; there are scripts for " + VENDORS);
    }
    String released = part(STORE, vendor);
    return vendor.equals("postgresql") ? PostgresIndexes.replaceIn(released) : released;
  }

  /**
   * Returns the scripts for servers that share a database. They create the cluster's tables in the
   * given schema, and the tables of shard {@code n} in the schema {@code <schema>_n}.
   *
   * @param schema the schema that the servers' URL names
   * @throws IllegalArgumentException if servers cannot share a database of this vendor
   */
  public static String sharedScript(String vendor, String schema, int shards) {
    String stores =
        IntStream.range(0, shards)
            .mapToObj(shard -> shardScript(vendor, schema, shard))
            .collect(Collectors.joining());
    return enter(vendor, schema) + part(CLUSTER, vendor) + stores;
  }

  /** Returns the part of {@link #sharedScript} that creates one shard's schema and tables. */
  public static String shardScript(String vendor, String schema, int shard) {
    return enter(vendor, SchemaNames.ofShard(schema, shard)) + script(vendor);
  }

  /** Returns a repeatable script for the tables that servers share, with those of the map. */
  public static String mapScript(String vendor, String schema) {
    // The two dialects of PostgreSQL have the same tables, but only one script can be repeated.
    String repeatable = vendor.equals("postgresql") ? PlainDialect.VENDOR : vendor;
    return enter(vendor, schema) + part(CLUSTER, repeatable) + mapTables(vendor);
  }

  private static String mapTables(String vendor) {
    String family = vendor.startsWith("postgresql") ? "postgresql" : MySqlDialect.VENDOR;
    return read(FOLDER + family + "-map/V1__map.sql") + '\n';
  }

  /** Creates the missing tables of the map. Earlier releases ignore them. */
  public void createMapTables(Handle handle, String remedy) {
    runScript(handle, mapTables(connectionFactory.dialect().vendor()), remedy);
  }

  private static String enter(String vendor, String schema) {
    if (vendor.equals("h2")) {
      throw new IllegalArgumentException("servers cannot share H2; do not specify shards");
    }
    return vendor.equals("mariadb") || vendor.equals(MySqlDialect.VENDOR)
        ? inDatabase(schema)
        : inSchema(schema);
  }

  private static String inSchema(String schema) {
    return "create schema if not exists %1$s;\nset search_path to %1$s;\n\n"
        .formatted(SchemaNames.quoted(schema));
  }

  private static String inDatabase(String schema) {
    return "create database if not exists %1$s;\nuse %1$s;\n\n"
        .formatted(new MariaDbDriver().quoted(schema));
  }

  private static String part(TableSet tableSet, String vendor) {
    String folder = FOLDER + vendor + tableSet.suffix() + "/";
    String first = tableSet.equals(CLUSTER) ? "V1__cluster.sql" : "V1__store.sql";
    return read(folder + first) + '\n';
  }

  /**
   * Creates or upgrades the tables if the schema policy allows it, and otherwise verifies their
   * version.
   *
   * @param handle a connection that is not in a transaction
   * @throws StorageException.Unavailable if the tables cannot be used; the exception includes a
   *     remedy
   */
  public void prepare(Handle handle) throws SQLException {
    int found = checkServerAndReadVersion(handle);
    int newest = isPostgresStore() ? PostgresRowIndex.SCHEMA_VERSION : VERSION;
    requireKnown(found, tableSet.equals(CLUSTER) ? MAP_VERSION : newest);
    boolean mayChange = connectionFactory.options().schema() != JdbcOptions.SchemaPolicy.VALIDATE;
    if (found < VERSION) {
      requireChangeable(mayChange, found);
      createOrUpgrade(handle, found);
    }
    if (mayChange && connectionFactory.dialect() instanceof H2Dialect h2) {
      h2.distinguishTopics(handle);
    }
  }

  /** Refuses tables that a later release has upgraded. */
  public static void requireKnown(int found, int newest) {
    if (found > newest) {
      throw StorageException.fatal(
          "the tables have version " + found + ", this server knows up to " + newest,
          "Start the newer server that upgraded them, or restore a backup from before the"
              + " upgrade.");
    }
  }

  private void requireChangeable(boolean mayChange, int found) {
    if (!mayChange) {
      throw StorageException.fatal(
          found == NONE
              ? "the database has no EscrowMQ tables"
              : "the tables have version " + found + ", this server needs " + VERSION,
          "Have an administrator run the script that './mq storage ddl --vendor "
              + connectionFactory.dialect().vendor()
              + connectionFactory
                  .shard()
                  .map(it -> " --schema " + it.cluster() + " --add-shard " + it.lease().shard())
                  .orElse("")
              + "' prints, or set escrowmq.storage.jdbc.schema=migrate.");
    }
  }

  private void createOrUpgrade(Handle handle, int found) {
    if (connectionFactory.dialect().locks().isPresent()) {
      migrate(found);
    } else {
      runScript(handle, part(tableSet, connectionFactory.dialect().vendor()), grantOrScript());
    }
    if (found == NONE && isPostgresStore()) {
      PostgresIndexes.replaceOnEmptyTables(handle);
    }
  }

  private boolean isPostgresStore() {
    return tableSet.equals(STORE) && connectionFactory.dialect() instanceof PostgresDialect;
  }

  private void migrate(int found) {
    try {
      Flyway.configure(SchemaManager.class.getClassLoader())
          .dataSource(new PlainDataSource(connectionFactory, "migration"))
          .locations(
              "classpath:" + FOLDER + connectionFactory.dialect().vendor() + tableSet.suffix())
          .table(tableSet.history())
          // The schema may contain other tables, and an administrator may have run the first
          // scripts manually.
          .baselineOnMigrate(true)
          .baselineVersion(Integer.toString(found))
          .load()
          .migrate();
    } catch (FlywayException e) {
      throw notCreated(
          e,
          halfApplied()
              ? ("The database keeps the part that was created, and records the failure in"
                      + " %1$s. Remove the cause, then run: delete from %1$s where not success; and"
                      + " start again: the script resumes where it failed.")
                  .formatted(tableSet.history())
              : grantOrScript());
    }
  }

  /**
   * Runs the script without Flyway, which needs a lock to coordinate with other servers. These
   * scripts need neither a lock nor a transaction: each statement is idempotent, and the last one
   * records that all are done. Two servers that create a table concurrently can still fail, so
   * statements are retried.
   */
  private void runScript(Handle handle, String script, String remedy) {
    for (String statement : script.replaceAll("(?m)^\\s*--.*$", "").strip().split(";", -1)) {
      if (!statement.isBlank()) {
        run(handle, statement.strip(), remedy);
      }
    }
  }

  private void run(Handle handle, String statement, String remedy) {
    for (int run = 1; ; run++) {
      try {
        handle.execute(statement);
        return;
      } catch (JdbiException e) {
        if (SqlFailure.of(e) == SqlFailure.LOST) {
          throw e;
        }
        if (run >= MAX_ATTEMPTS && !SerializationRetrier.pauseIfRetriable(e, run)) {
          throw notCreated(SqlFailure.unwrap(e), remedy + " The script resumes where it failed.");
        }
      }
    }
  }

  private StorageException notCreated(Exception cause, String remedy) {
    String user = connectionFactory.options().username();
    return StorageException.fatal(
        "the tables could not be created"
            + (user.isEmpty() ? "" : " by user " + user)
            + ": "
            + SqlFailure.firstLine(cause),
        remedy,
        cause);
  }

  private String grantOrScript() {
    return "Grant the right to create tables in the schema, or have an administrator run the"
        + " script that './mq storage ddl --vendor "
        + connectionFactory.dialect().vendor()
        + "' prints.";
  }

  /** Whether a migration failed and the database could not roll it back completely. */
  private boolean halfApplied() {
    try (Handle handle = connectionFactory.open("schema")) {
      return handle
          .select("select count(*) > 0 from " + tableSet.history() + " where not success")
          .mapTo(boolean.class)
          .one();
    } catch (SQLException | JdbiException e) {
      LOG.debug("could not determine whether a migration was partly applied", e);
      return false;
    }
  }

  private int checkServerAndReadVersion(Handle handle) throws SQLException {
    connectionFactory.requireSupported(handle);
    int found = readVersion(handle);
    Optional<String> limitation = connectionFactory.dialect().encodingLimitation(handle);
    if (limitation.isPresent() && found == NONE) {
      throw StorageException.fatal(
          limitation.get()
              + ", which cannot represent all characters, so some messages could not be stored",
          "Create a UTF8 database for the messages: create database ... template template0"
              + " encoding 'UTF8' locale 'C.UTF-8'");
    }
    if (limitation.isPresent()) {
      LOG.warn(
          OwnCommand.in(
              "{}: messages with characters outside that encoding are refused. Move the"
                  + " store to a database with the encoding UTF8 (./mq storage copy)"),
          limitation.get());
    }
    return found;
  }

  /** Whether the tables exist, in any version. Creates no database. */
  public boolean exists() throws SQLException {
    try (Handle handle = connectionFactory.openExisting("schema")) {
      return readVersion(handle) != NONE;
    } catch (SQLException | JdbiException e) {
      if (H2_NO_DATABASE.equals(SqlFailure.unwrap(e).getSQLState())) {
        return false;
      }
      throw SqlFailure.unwrap(e);
    }
  }

  /** Returns the version of the tables, or 0 if there are none. */
  public int readVersion(Handle handle) throws SQLException {
    try {
      String newest = "select max(version) from " + tableSet.versions();
      return SerializationRetrier.withRetries(
              () -> handle.select(newest).mapTo(Integer.class).findOne())
          .orElse(NONE);
    } catch (SQLException e) {
      if (SqlFailure.isMissingTable(e)) {
        return NONE;
      }
      if (SqlFailure.isMissingPrivilege(e)) {
        throw StorageException.fatal(
            "the server's role may not read its tables: " + SqlFailure.firstLine(e),
            "Grant the role the privileges that docs/operating/databases.md lists.");
      }
      throw e;
    }
  }

  public static String read(String resource) {
    try (InputStream in = SchemaManager.class.getClassLoader().getResourceAsStream(resource)) {
      if (in == null) {
        throw new IllegalStateException("the engine's jar has no " + resource);
      }
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read " + resource, e);
    }
  }
}
