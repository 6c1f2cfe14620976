package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Adapts the engine on a database server to the contract kit.
 *
 * @param url returns the JDBC URL of the store for a test directory
 * @param more options that differ between databases
 */
record DatabaseEngine(Function<Path, String> url, Map<String, String> more)
    implements EngineUnderTest {

  /**
   * A small cache, so that reads are served from memory, from the database, and from both in turn.
   */
  private static final Map<String, String> SMALL_TAIL = Map.of("tail-cache-bytes", "4096");

  private static final Map<String, String> PLAIN =
      Map.of("tail-cache-bytes", "4096", "dialect", "postgresql-plain");

  /** Returns the engine on PostgreSQL, in an empty schema where it creates its tables. */
  static DatabaseEngine postgres() {
    return new DatabaseEngine(PostgresServer::urlFor, SMALL_TAIL);
  }

  /** Returns the engine on PostgreSQL, in a schema whose tables exist already. */
  static DatabaseEngine preparedPostgres() {
    return new DatabaseEngine(PostgresServer::preparedUrlFor, SMALL_TAIL);
  }

  static DatabaseEngine plain() {
    return plain(PostgresServer::plainUrlFor);
  }

  static DatabaseEngine plain(Function<Path, String> url) {
    return new DatabaseEngine(url, PLAIN);
  }

  static DatabaseEngine mariaDb() {
    return new DatabaseEngine(MariaDbServer::urlFor, Map.of());
  }

  static DatabaseEngine mySql() {
    return new DatabaseEngine(MySqlServer::urlFor, SMALL_TAIL);
  }

  /** Returns the engine on the Galera cluster, connected through the given node. */
  static DatabaseEngine galera(int node) {
    return galera(store -> MariaDbServer.galeraUrlFor(store, node));
  }

  static DatabaseEngine galera(Function<Path, String> url) {
    return new DatabaseEngine(url, SMALL_TAIL);
  }

  @Override
  public boolean seesTimePass() {
    return true;
  }

  @Override
  public StorageProvider provider() {
    return new JdbcStorageProvider();
  }

  @Override
  public Map<String, String> options(Path directory) {
    Map<String, String> options = new HashMap<>(more);
    options.put("url", url.apply(directory));
    options.put("own-timeout-ms", "3000");
    // A generous deadline, so that slow writes on a busy machine do not fail.
    options.put("write-deadline-ms", "60000");
    options.put("retention-interval-ms", "0");
    return options;
  }
}
