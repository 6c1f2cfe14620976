package io.escrowmq.storage.jdbc.placement;

import static io.escrowmq.spi.storage.placement.PlacementReport.HOME_DATABASE;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.placement.DatabaseContent.Identity;
import io.escrowmq.storage.jdbc.placement.DatabaseContent.Unmapped;
import io.escrowmq.storage.jdbc.placement.DatabaseSurvey.Response;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.JdbiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns this server's {@link DatabaseMap}, and decides which databases the server may use. Of a
 * cluster's copies, the one with the highest generation applies, and replaces the others.
 * Thread-safe; no lock is held while a database is asked.
 */
public final class DatabaseMapManager {
  private static final Logger LOG = LoggerFactory.getLogger(DatabaseMapManager.class);

  /** Several servers can repair one copy at once, and all but one then read it again. */
  private static final int MAX_ATTEMPTS = 5;

  private final Supplier<Map<String, ConnectionFactory>> configured;
  private final MapFile file;
  private final TimeSource time;
  private final ContactCheck contacts;
  private final SilentDatabases silent;
  private final AtomicReference<DatabaseMap> current = new AtomicReference<>(DatabaseMap.ofHome(0));
  private volatile Runnable listener = () -> {};

  /** The id of a cluster without a map, by which a copy that its home has lost is recognised. */
  private volatile String unmappedClusterId = "";

  private DatabaseMapManager(
      Supplier<Map<String, ConnectionFactory>> configured, Path directory, TimeSource time) {
    this.configured = configured;
    this.file = new MapFile(directory);
    this.time = time;
    this.contacts = new ContactCheck(time);
    this.silent = new SilentDatabases(time);
  }

  /**
   * Finds the newest map, and creates the home database's tables and the missing shards. If the
   * cluster has several databases, one that responds is enough.
   *
   * @param configured returns the databases of the current settings by name, with the home database
   * @param directory the server's data directory; the empty path for a tool that has none
   * @param shards the setting {@code escrowmq.cluster.shards}
   * @throws StorageException if no database responds, or if one is refused or has no settings
   */
  public static DatabaseMapManager open(
      Supplier<Map<String, ConnectionFactory>> configured,
      Path directory,
      TimeSource time,
      int shards) {
    DatabaseMapManager manager = new DatabaseMapManager(configured, directory, time);
    try {
      manager.start(shards);
      return manager;
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the shared database cannot be opened", e);
    }
  }

  private void start(int shards) throws SQLException {
    if (configured.get().size() > 1 && tryStart(shards)) {
      return;
    }
    // The databases may be starting together with this server.
    try (Handle handle = connections(HOME_DATABASE).await(time)) {
      MapTables home = new MapTables(HOME_DATABASE, connections(HOME_DATABASE), handle);
      if (configured.get().size() == 1
          && file.read().isEmpty()
          && new MapChanger(this).growUnmapped(home, shards)) {
        return;
      }
    }
    if (!tryStart(shards)) {
      throw StorageException.retriable(
          "the shared database cannot be opened: it has stopped responding",
          "Check that the database is up, and start the server again.");
    }
  }

  /** Returns false if the home database is needed but down, or has just got its first map. */
  private boolean tryStart(int shards) throws SQLException {
    try (DatabaseSurvey survey = DatabaseSurvey.take(configured.get())) {
      silent.addAll(survey.down());
      MapFinder finder = new MapFinder(survey, file, contacts, time);
      Optional<DatabaseMap> newest = finder.newest();
      if (newest.isEmpty()) {
        return !survey.isDown(HOME_DATABASE) && startUnmapped(survey, shards);
      }
      List<Response> listed = finder.verify(newest.get());
      if (listed.isEmpty()) {
        return false;
      }
      adopt(newest.get());
      listed.forEach(it -> admitIfPossible(it.database()));
    }
    if (shards > current().shardCount()) {
      new MapChanger(this).growAtStart(shards);
    }
    return true;
  }

  private boolean startUnmapped(DatabaseSurvey survey, int shards) throws SQLException {
    Response home = survey.require(HOME_DATABASE);
    if (!(home.content() instanceof Unmapped(int leases))) {
      throw MapRefusals.notListed(home.database());
    }
    Optional<StorageException> refusal = silent.refusal(survey).filter(_ -> shards > leases);
    if (refusal.isEmpty()) {
      return new MapChanger(this).growUnmapped(home.database(), shards);
    }
    if (leases == 0) {
      throw refusal.get();
    }
    LOG.warn("no shard is added at this start: {}", refusal.get().getMessage());
    return new MapChanger(this).growUnmapped(home.database(), leases);
  }

  /** Refuses to extend a cluster that seems to have no map, while that is uncertain. */
  void requireNoHiddenMap(DatabaseSurvey survey) {
    Optional<StorageException> refusal = silent.refusal(survey);
    if (refusal.isPresent() && !current().isStored()) {
      throw refusal.get();
    }
  }

  /**
   * For callers that can continue without the database, because its next check reports the cause.
   */
  void admitIfPossible(MapTables database) {
    try {
      admit(database);
    } catch (SQLException | JdbiException | StorageException e) {
      LOG.warn(
          "the map was not exchanged with the database {}: {}",
          database.name(),
          SqlFailure.firstLine(e));
    }
  }

  /** Returns the newest map that this server knows. Cheap. */
  public DatabaseMap current() {
    return Objects.requireNonNull(current.get());
  }

  /** Sets the listener that is called after {@link #current} has changed. It must not block. */
  public void onChange(Runnable listener) {
    this.listener = listener;
  }

  /**
   * Verifies that a connection leads to the named database of the map, adopts a newer map from the
   * database, and repairs its older copy and its leases. Call this method before the first use of a
   * database, after each outage, and about once a second. After an exception, nothing may be
   * written to the database until a call succeeds.
   *
   * @param name a configured database
   * @param handle a connection to the URL's schema that is not in a transaction
   * @throws StorageException with cause and remedy, if the database must not be used
   */
  public void admit(String name, Handle handle) throws SQLException {
    admit(new MapTables(name, connections(name), handle));
    silent.poll(current(), configured.get(), this::admitIfPossible);
  }

  void admit(MapTables database) throws SQLException {
    for (int attempt = 1; !tryAdmit(database); attempt++) {
      if (attempt == MAX_ATTEMPTS) {
        throw database.incomplete();
      }
    }
  }

  private boolean tryAdmit(MapTables database) throws SQLException {
    DatabaseMap known = current();
    Response response = Response.of(database);
    DatabaseMap map =
        response
            .copy()
            .filter(copy -> copy.generation() > known.generation() && isOwn(copy, known, database))
            .orElse(known);
    if (!map.isStored()) {
      admitUnmapped(response, known);
      return true;
    }
    IdentityCheck.requireListed(response, map);
    if (known.isStored() && !known.agreesWith(map)) {
      throw MapRefusals.diverged(database.name(), database.connections());
    }
    contacts.accept(contacts.read(database, response.content()), this::readContacts);
    adopt(map);
    if (!repair(response, map)) {
      return false;
    }
    contacts.renew(database);
    return true;
  }

  private Optional<ContactCheck.Contacts> readContacts(String name) {
    try (Handle handle = connections(name).open("schema")) {
      MapTables database = new MapTables(name, connections(name), handle);
      return Optional.of(contacts.read(database, database.content()));
    } catch (SQLException | JdbiException | StorageException e) {
      LOG.debug("the contacts of the database {} cannot be read again", name, e);
      return Optional.empty();
    }
  }

  private boolean isOwn(DatabaseMap copy, DatabaseMap known, MapTables database) {
    return known.isStored()
        ? copy.clusterId().equals(known.clusterId())
        : database.name().equals(HOME_DATABASE) || copy.clusterId().equals(unmappedClusterId);
  }

  private void admitUnmapped(Response response, DatabaseMap known) throws SQLException {
    if (!response.name().equals(HOME_DATABASE)
        || !(response.content() instanceof Unmapped(int leases))) {
      throw MapRefusals.notListed(response.database());
    }
    if (unmappedClusterId.isEmpty() && leases > 0 && configured.get().size() > 1) {
      unmappedClusterId = ClusterFingerprint.of(response.database()).orElse("");
    }
    if (leases != known.shardCount() && current.compareAndSet(known, DatabaseMap.ofHome(leases))) {
      listener.run();
    }
  }

  /** Returns false if another process has changed the database's copy since it was read. */
  private boolean repair(Response response, DatabaseMap map) throws SQLException {
    if (response.content() instanceof Identity it && it.generation() >= map.generation()) {
      return true;
    }
    MapTables database = response.database();
    if (response.content() instanceof Unmapped) {
      new DatabasePreparer(database, time).requireMapTables();
    }
    String id = map.idOf(database.name()).orElseThrow();
    return database.replace(response.content(), id, map);
  }

  /** Makes a stored map the current one, unless a newer one is known. */
  void adopt(DatabaseMap map) {
    DatabaseMap before =
        current.getAndUpdate(known -> known.generation() < map.generation() ? map : known);
    file.write(current());
    if (before.generation() < map.generation()) {
      LOG.info(
          "the map of generation {} has {} shards in the databases {}",
          map.generation(),
          map.shardCount(),
          map.names());
      listener.run();
    }
  }

  /**
   * Refuses to open a shard whose tables are lost, because opening would create them empty. Call
   * this method before each opening of a shard.
   *
   * @param handle a connection to the URL's schema in the shard's database
   */
  public void requireTables(int shard, Handle handle) throws SQLException {
    DatabaseMap map = current();
    if (map.isStored()) {
      String name = map.databaseOf(shard);
      MapTables database = new MapTables(name, connections(name), handle);
      if (!new ShardCreator(database.connections(), handle, database.schema()).hasTables(shard)) {
        throw MapRefusals.lostShard(database, shard);
      }
    }
  }

  Map<String, ConnectionFactory> configured() {
    return configured.get();
  }

  TimeSource time() {
    return time;
  }

  private ConnectionFactory connections(String name) {
    return Optional.ofNullable(configured.get().get(name))
        .orElseThrow(() -> MapRefusals.noSettings(name));
  }
}
