package io.escrowmq.storage.jdbc.placement;

import static io.escrowmq.spi.storage.placement.PlacementReport.HOME_DATABASE;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.placement.PlacementPlan;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.placement.DatabaseContent.Identity;
import io.escrowmq.storage.jdbc.placement.DatabaseContent.Unmapped;
import io.escrowmq.storage.jdbc.placement.DatabaseSurvey.Response;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jdbi.v3.core.JdbiException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the map. A change first prepares its tables, which stay unused if it goes no further. One
 * transaction in the home database then commits it, unless another change came first. The copies
 * follow, here or in any server's next {@link DatabaseMapManager#admit}.
 */
record MapChanger(DatabaseMapManager maps) {
  private static final Logger LOG = LoggerFactory.getLogger(MapChanger.class);
  private static final int MAX_ATTEMPTS = 5;
  private static final PlacementPlan NO_CHANGE =
      new PlacementPlan(List.of(), List.of(), List.of(), List.of());

  /** Returns the plan, or empty if another change came first. */
  private interface Attempt {
    Optional<PlacementPlan> run(DatabaseSurvey survey, DatabaseMap map) throws SQLException;
  }

  PlacementPlan add(String name, ConnectionFactory connections, boolean commits) {
    Map<String, ConnectionFactory> databases = new HashMap<>(maps.configured());
    databases.put(name, connections);
    return change(
        databases,
        (survey, map) ->
            map.names().contains(name)
                ? Optional.of(NO_CHANGE)
                : tryAdd(survey, map, name, commits));
  }

  private Optional<PlacementPlan> tryAdd(
      DatabaseSurvey survey, DatabaseMap map, String name, boolean commits) throws SQLException {
    MapTables home = survey.require(HOME_DATABASE).database();
    MapTables added = survey.require(name).database();
    maps.requireNoHiddenMap(survey);
    DatabaseMap base = map.isStored() ? map : firstMap(home, map);

    requireSameProduct(home, added);
    IdentityCheck.requireUnused(added, added.content(), base);
    new DatabasePreparer(added, maps.time()).check();
    new DatabasePreparer(home, maps.time()).check();
    PlacementPlan plan = new PlacementPlan(List.of(name), List.of(), List.of(), List.of());
    if (!commits) {
      return Optional.of(plan);
    }
    if (!map.isStored() && !prepareHome(home, map)) {
      return Optional.empty();
    }
    String id = claim(added, base);

    return commit(survey, map, base.with(new DatabaseMap.Database(name, id)), plan);
  }

  /**
   * Returns the map that the first change starts from. It is never stored itself. A store without a
   * broker has no id, and gets a random one.
   */
  private static DatabaseMap firstMap(MapTables home, DatabaseMap unmapped) throws SQLException {
    return new DatabaseMap(
        ClusterFingerprint.of(home).orElse(MapRandomness.nextId()),
        0,
        List.of(new DatabaseMap.Database(HOME_DATABASE, MapRandomness.nextId())),
        unmapped.shardDatabases());
  }

  private static void requireSameProduct(MapTables home, MapTables added) throws SQLException {
    added.connections().requireSupported(added.handle());
    String expected = home.connections().dialect().vendor();
    String found = added.connections().dialect().vendor();
    if (!found.equals(expected)) {
      throw StorageException.refused(
          "%s is %s, but the home database is %s"
              .formatted(MapRefusals.describe(added), found, expected),
          "All databases of a cluster must be the same product: correct %s."
              .formatted(MapRefusals.urlSetting(added.name())));
    }
  }

  /** Returns false if the cluster has changed before the setup lock was free. */
  private boolean prepareHome(MapTables home, DatabaseMap map) throws SQLException {
    DatabasePreparer preparer = new DatabasePreparer(home, maps.time());
    ShardCreator creator = preparer.lock();
    if (!home.content().equals(new Unmapped(map.shardCount()))) {
      return false;
    }
    preparer.requireMapTables();
    // With a map, opening a shard no longer creates its tables.
    for (int shard = 0; shard < map.shardCount(); shard++) {
      if (!creator.hasTables(shard)) {
        creator.createTables(shard);
      }
    }
    return true;
  }

  /**
   * Gives a database its identity, so that no other cluster or name can take it, and returns its
   * id.
   */
  private String claim(MapTables added, DatabaseMap map) throws SQLException {
    DatabasePreparer preparer = new DatabasePreparer(added, maps.time());
    ShardCreator _ = preparer.lock();
    preparer.requireMapTables();
    if (added.content() instanceof Unmapped) {
      boolean _ = added.claim(MapRandomness.nextId(), map.clusterId());
    }
    DatabaseContent content = added.content();
    IdentityCheck.requireUnused(added, content, map);
    if (content instanceof Identity identity && !identity.isReplacement()) {
      return identity.id();
    }
    throw added.incomplete();
  }

  PlacementPlan remove(String name, boolean commits) {
    return change(
        maps.configured(),
        (survey, map) -> {
          if (!map.names().contains(name)) {
            throw unknown(name, map);
          }
          if (!map.shardsOf(name).isEmpty()) {
            throw StorageException.refused(
                "the database %s stores the shards %s".formatted(name, map.shardsOf(name)),
                "Only a database without shards can be deleted, because a shard never leaves its"
                    + " database. To retire its machine, move the database by its own replication.");
          }
          PlacementPlan plan = new PlacementPlan(List.of(), List.of(name), List.of(), List.of());
          return commits ? commit(survey, map, map.without(name), plan) : Optional.of(plan);
        });
  }

  /** The name is empty if the operator has named no database. */
  PlacementPlan grow(int shards, String requested, boolean commits) {
    String name = requested.isEmpty() ? HOME_DATABASE : requested;
    return change(
        maps.configured(),
        (survey, map) -> {
          if (!map.names().contains(name)) {
            throw unknown(name, map);
          }
          if (shards <= map.shardCount()) {
            return Optional.of(noGrowth(map, name));
          }
          maps.requireNoHiddenMap(survey);
          List<PlacementPlan.NewShard> added =
              IntStream.range(map.shardCount(), shards)
                  .mapToObj(shard -> new PlacementPlan.NewShard(shard, List.of(name)))
                  .toList();
          PlacementPlan plan = new PlacementPlan(List.of(), List.of(), added, List.of());
          return commits ? tryGrow(survey, map, map.grown(shards, name), plan) : Optional.of(plan);
        });
  }

  private static PlacementPlan noGrowth(DatabaseMap map, String name) {
    if (map.shardsOf(name).isEmpty()) {
      throw StorageException.refused(
          "no shard was added to the database %s, because the cluster already has %s"
              .formatted(name, map.shardCount()),
          "--shards is the total number of shards in all databases: name a higher one.");
    }
    return NO_CHANGE;
  }

  private Optional<PlacementPlan> tryGrow(
      DatabaseSurvey survey, DatabaseMap map, DatabaseMap next, PlacementPlan plan)
      throws SQLException {
    MapTables home = survey.require(HOME_DATABASE).database();
    if (!map.isStored()) {
      return growUnmapped(home, next.shardCount()) ? Optional.of(plan) : Optional.empty();
    }
    MapTables target = survey.require(next.shardDatabases().getLast()).database();

    ServerCheck.awaitRegistration(home, target, maps.time());
    ShardCreator creator = new DatabasePreparer(target, maps.time()).lock();
    ShardLayoutCheck layout = new ShardLayoutCheck(target.connections(), target.handle());
    for (int shard = map.shardCount(); shard < next.shardCount(); shard++) {
      if (layout.shardHasData(target.schema(), shard)) {
        if (!isAt(home.content(), map)) {
          return Optional.empty();
        }
        throw MapRefusals.occupiedSchema(target, shard);
      }
      creator.createTables(shard);
    }
    return commit(survey, map, next, plan);
  }

  /**
   * Creates the tables and the missing shards of a cluster that has one database.
   *
   * @return false, without a new shard, if the cluster has a map
   */
  boolean growUnmapped(MapTables home, int shards) throws SQLException {
    ShardCreator creator = ShardCreator.prepare(home.connections(), home.handle(), maps.time());
    if (!(home.content() instanceof Unmapped(int leases))) {
      return false;
    }
    creator.grow(leases, shards);
    maps.admit(home);
    return maps.current().shardCount() >= shards;
  }

  /** Applies a raised {@code escrowmq.cluster.shards}. A database that is down delays only that. */
  void growAtStart(int shards) {
    try {
      PlacementPlan _ = grow(shards, "", true);
    } catch (StorageException e) {
      if (e.kind() != StorageException.Kind.RETRIABLE) {
        throw e;
      }
      LOG.warn("no shard is added at this start: {}", e.getMessage());
    }
  }

  /**
   * Gives all databases the cluster id that shard 0 has got. They first learn to accept that id, so
   * an interrupted run leaves a cluster that still opens.
   */
  void recordClusterId() {
    if (!maps.current().isStored()) {
      return;
    }
    String id;
    try (DatabaseSurvey survey = DatabaseSurvey.take(maps.configured())) {
      id =
          ClusterFingerprint.ofCopy(survey.require(HOME_DATABASE).database())
              .orElse(maps.current().clusterId());
    } catch (SQLException | JdbiException e) {
      throw SqlFailure.unavailable("the cluster's id cannot be read", e);
    }
    if (!id.equals(maps.current().clusterId())) {
      PlacementPlan _ =
          change(
              maps.configured(),
              (survey, map) -> {
                for (String name : map.names()) {
                  survey.require(name).database().expectClusterId(id);
                }
                return commit(survey, map, map.withClusterId(id), NO_CHANGE);
              });
    }
  }

  /**
   * Runs a change on the newest map. Every listed database must respond, because a silent one could
   * have the only copy of a change that the home database has lost.
   */
  private PlacementPlan change(Map<String, ConnectionFactory> databases, Attempt attempt) {
    for (int number = 1; number <= MAX_ATTEMPTS; number++) {
      try (DatabaseSurvey survey = DatabaseSurvey.take(databases)) {
        Optional<PlacementPlan> plan = attempt.run(survey, newest(survey));
        if (plan.isPresent()) {
          return plan.get();
        }
      } catch (SQLException | JdbiException e) {
        throw SqlFailure.unavailable("the change of the cluster's shards or databases failed", e);
      }
    }
    throw StorageException.retriable(
        "nothing was changed, because other changes of the map came first",
        "Read './mq cluster status', and try again.");
  }

  private DatabaseMap newest(DatabaseSurvey survey) throws SQLException {
    maps.admit(survey.require(HOME_DATABASE).database());
    for (Response response : survey.responses()) {
      if (response.copy().filter(it -> it.generation() > maps.current().generation()).isPresent()) {
        maps.admitIfPossible(response.database());
      }
    }
    DatabaseMap map = maps.current();
    for (String name : map.names()) {
      if (map.isStored()) {
        maps.admit(survey.require(name).database());
      }
    }
    return map;
  }

  private Optional<PlacementPlan> commit(
      DatabaseSurvey survey, DatabaseMap before, DatabaseMap next, PlacementPlan plan)
      throws SQLException {
    MapTables home = survey.require(HOME_DATABASE).database();
    DatabaseContent content = home.content();
    if (!isAt(content, before)
        || !home.replace(content, next.idOf(HOME_DATABASE).orElseThrow(), next)) {
      return Optional.empty();
    }
    maps.adopt(next);
    for (Response response : survey.responses()) {
      if (next.names().contains(response.name())) {
        maps.admitIfPossible(response.database());
      } else if (before.names().contains(response.name())) {
        markDeleted(response, before, next);
      }
    }
    return Optional.of(plan);
  }

  private static boolean isAt(DatabaseContent home, DatabaseMap map) {
    return switch (home) {
      case Unmapped(int leases) -> !map.isStored() && leases == map.shardCount();
      case Identity identity -> map.isStored() && identity.generation() == map.generation();
    };
  }

  /**
   * Leaves a copy that does not list the database, so that no later cluster takes it for its own.
   */
  private static void markDeleted(Response deleted, DatabaseMap before, DatabaseMap next) {
    try {
      IdentityCheck.requireListed(deleted, before);
      String id = before.idOf(deleted.name()).orElseThrow();
      boolean _ = deleted.database().replace(deleted.content(), id, next);
    } catch (SQLException | JdbiException | StorageException e) {
      LOG.info(
          "the deleted database {} keeps its former map: {}",
          deleted.name(),
          SqlFailure.firstLine(e));
    }
  }

  private static StorageException unknown(String name, DatabaseMap map) {
    return StorageException.refused(
        "the cluster has no database %s, only %s".formatted(name, String.join(", ", map.names())),
        "Correct the name. './mq cluster database add NAME' adds a database.");
  }
}
