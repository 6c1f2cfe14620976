package io.escrowmq.storage.jdbc;

import static io.escrowmq.spi.storage.placement.PlacementReport.HOME_DATABASE;

import io.escrowmq.database.store.cluster.ComposedSharedStore;
import io.escrowmq.database.store.cluster.DatabaseDirectory;
import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.placement.DatabaseMapManager;
import io.escrowmq.storage.jdbc.placement.DatabaseMonitor;
import io.escrowmq.storage.jdbc.placement.JdbcPlacement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;

/**
 * Connects to the databases of the map, for a {@link ComposedSharedStore}. A database keeps its
 * settings from the first attempt to connect until it leaves the map. Thread-safe.
 */
final class JdbcDatabases implements DatabaseDirectory {

  private final StorageSettings settings;
  private final StorageContext context;
  private final DatabaseSettings databaseSettings;
  private final DatabaseMapManager maps;
  private final Map<String, ConnectionFactory> factories = new ConcurrentHashMap<>();
  private final Map<String, DatabaseAdmission> admissions = new ConcurrentHashMap<>();
  private final Map<String, ShardSizeCache> sizes = new ConcurrentHashMap<>();

  /**
   * Finds the map, and creates any missing shared tables, schemas and leases.
   *
   * @throws StorageException.Unavailable if no database is reachable
   */
  JdbcDatabases(StorageSettings settings, StorageContext context, int shards) {
    PreparedBatch.requireKnown(settings.durability());
    this.settings = settings;
    this.context = context;
    this.databaseSettings = new DatabaseSettings(settings);
    if (factoryOf(HOME_DATABASE).embedded()) {
      throw new IllegalArgumentException(
          "servers cannot share an H2 database: use PostgreSQL, MySQL or MariaDB, or set"
              + " escrowmq.cluster.shards=0");
    }
    this.maps =
        DatabaseMapManager.open(this::configured, settings.directory(), context.time(), shards);
    maps.onChange(this::forgetDeleted);
  }

  /** Returns the store of all databases. */
  SharedStore compose() {
    return ComposedSharedStore.start(
        this,
        context.time(),
        (name, task) -> Thread.ofPlatform().daemon().name(name).start(task),
        Duration.ofMillis(databaseSettings.home().ownTimeoutMs()));
  }

  /** Returns the databases in use, and the others of the settings that were read last. Cheap. */
  private Map<String, ConnectionFactory> configured() {
    Map<String, ConnectionFactory> all = new HashMap<>();
    databaseSettings.known().forEach((name, it) -> all.put(name, new ConnectionFactory(it)));
    all.putAll(factories);
    return all;
  }

  private ConnectionFactory factoryOf(String name) {
    return factories.computeIfAbsent(
        name, _ -> new ConnectionFactory(databaseSettings.require(name)));
  }

  private void forgetDeleted() {
    List<String> names = databases();
    factories.keySet().retainAll(names);
    admissions.keySet().retainAll(names);
    sizes.keySet().retainAll(names);
  }

  @Override
  public List<String> databases() {
    return maps.current().names();
  }

  @Override
  public List<String> databaseOfEachShard() {
    return maps.current().shardDatabases();
  }

  @Override
  public JdbcSharedStore connect(String name) {
    DatabaseAdmission admission =
        admissions.computeIfAbsent(name, _ -> new DatabaseAdmission(name, maps));
    try {
      JdbcSharedStore store = connect(factoryOf(name), admission);
      sizes.put(
          name,
          new ShardSizeCache(context.time(), () -> store.readSizes(maps.current().shardsOf(name))));
      return store;
    } catch (StorageException e) {
      admission.onConnectFailure();
      throw e;
    }
  }

  private JdbcSharedStore connect(ConnectionFactory factory, DatabaseAdmission admission) {
    try (Handle handle = factory.open("schema")) {
      String schema = factory.schema(handle);
      if (schema == null) {
        throw new SQLException("the schema of the database URL does not exist", "3F000");
      }
      factory.requireSupported(handle);
      admission.admit(handle);
      return new JdbcSharedStore(settings, context, factory, schema, maps, admission);
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the connection failed", e);
    }
  }

  @Override
  public JdbcPlacement placement(Function<String, Optional<StorageException>> failures) {
    return new JdbcPlacement(
        maps, new Monitor(failures), name -> new ConnectionFactory(databaseSettings.reload(name)));
  }

  @Override
  public void reloadSettingsFrom(Supplier<StorageSettings> source) {
    databaseSettings.reloadFrom(source);
  }

  private final class Monitor implements DatabaseMonitor {

    private final Function<String, Optional<StorageException>> failures;

    Monitor(Function<String, Optional<StorageException>> failures) {
      this.failures = failures;
    }

    @Override
    public PlacementReport.Database state(String name) {
      Optional<StorageException> failure = failures.apply(name);
      List<Long> bytes = maps.current().shardsOf(name).stream().map(this::shardBytes).toList();
      return new PlacementReport.Database(
          name,
          Optional.ofNullable(factories.get(name)).map(it -> it.options().url().text()).orElse(""),
          failure.map(it -> String.valueOf(it.getMessage())).orElse(""),
          failure.map(StorageException::remedy).orElse(""),
          bytes.contains(-1L) ? -1 : bytes.stream().mapToLong(it -> it).sum());
    }

    @Override
    public long shardBytes(int shard) {
      ShardSizeCache known = sizes.get(maps.current().databaseOf(shard));
      return known == null ? -1 : known.bytesOf(shard);
    }
  }
}
