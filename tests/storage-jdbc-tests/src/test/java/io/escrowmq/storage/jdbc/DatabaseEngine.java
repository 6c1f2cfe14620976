package io.escrowmq.storage.jdbc;

import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * The engine on a database server as the contract kit sees it.
 *
 * @param url of the store in a directory
 * @param more options that differ between databases
 */
record DatabaseEngine(Function<Path, String> url, Map<String, String> more)
    implements EngineUnderTest {

  /** Small, so that reads come from memory, from the database, and from one after the other. */
  private static final Map<String, String> SMALL_TAIL = Map.of("tail-cache-bytes", "4096");

  private static final Map<String, String> PLAIN =
      Map.of("tail-cache-bytes", "4096", "dialect", "postgresql-plain");

  /** On PostgreSQL, where it makes its tables. */
  static DatabaseEngine postgres() {
    return new DatabaseEngine(PostgresServer::urlFor, SMALL_TAIL);
  }

  /** On PostgreSQL, where it finds its tables. */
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

  /** On the Galera cluster, by way of one of its nodes. */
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
    // What a busy machine takes long for has not failed.
    options.put("write-deadline-ms", "60000");
    options.put("retention-interval-ms", "0");
    return options;
  }
}
