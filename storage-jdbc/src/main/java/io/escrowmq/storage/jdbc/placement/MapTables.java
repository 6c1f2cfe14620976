package io.escrowmq.storage.jdbc.placement;

import static io.escrowmq.storage.jdbc.database.SerializationRetrier.withRetries;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.database.SchemaNames;
import io.escrowmq.storage.jdbc.database.SerializationRetrier.Work;
import io.escrowmq.storage.jdbc.database.SqlFailure;
import io.escrowmq.storage.jdbc.placement.DatabaseContent.Identity;
import io.escrowmq.storage.jdbc.placement.DatabaseContent.Unmapped;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.PreparedBatch;

/**
 * Reads and writes one database's copy of the map; see {@code docs/internals/formats/databases.md}.
 *
 * @param name the name under which the settings lead to the database
 * @param handle a connection to the URL's schema that is not in a transaction
 */
record MapTables(String name, ConnectionFactory connections, Handle handle) {

  private static final String VERSION =
      "select (select max(version) from mq_cluster), (select count(*) from mq_lease)";

  private static final String IDENTITY =
      "select database_name, database_id, cluster_id, next_cluster_id, generation from mq_map";

  /** One statement, so that all rows belong to one generation. */
  private static final String COPY =
      """
      select m.cluster_id, m.generation, d.database_name, d.database_id, s.shard
      from mq_map m cross join mq_database d left join mq_shard s on s.database_id = d.database_id\
      """;

  private record Version(int version, int leases) {}

  private record CopyRow(
      String clusterId, long generation, DatabaseMap.Database database, int shard) {}

  /** Uses no table of the map unless {@code mq_cluster} says that the database has them. */
  DatabaseContent content() throws SQLException {
    Version found;
    try {
      found =
          withRetries(() ->
              handle
                  .select(VERSION)
                  .map((row, _) -> new Version(row.getInt(1), row.getInt(2)))
                  .one());
    } catch (SQLException e) {
      if (!SqlFailure.isMissingTable(e) && !SqlFailure.isMissingPrivilege(e)) {
        throw e;
      }
      // Names a missing privilege. The tables may also have been created since the first statement.
      int version = new SchemaManager(connections, SchemaManager.CLUSTER).readVersion(handle);
      if (version > 0 && SqlFailure.isMissingPrivilege(e)) {
        throw e;
      }
      found = new Version(version, version == 0 ? 0 : leases().size());
    }
    SchemaManager.requireKnown(found.version(), SchemaManager.MAP_VERSION);
    return found.version() < SchemaManager.MAP_VERSION ? new Unmapped(found.leases()) : identity();
  }

  private Identity identity() throws SQLException {
    return withRetries(() ->
            handle
                .select(IDENTITY)
                .map((row, _) ->
                    new Identity(
                        row.getString(1),
                        row.getString(2),
                        row.getString(3),
                        row.getString(4),
                        row.getLong(5)))
                .findOne())
        .orElseThrow(this::incomplete);
  }

  /** Returns the copy, which exists if the identity has a generation above 0. */
  DatabaseMap copy() throws SQLException {
    List<CopyRow> rows =
        withRetries(() ->
            handle
                .select(COPY)
                .map((row, _) ->
                    new CopyRow(
                        row.getString(1),
                        row.getLong(2),
                        new DatabaseMap.Database(row.getString(3), row.getString(4)),
                        row.getObject(5) == null ? -1 : row.getInt(5)))
                .list());
    TreeMap<Integer, String> shards = new TreeMap<>();
    rows.forEach(row -> shards.put(row.shard(), row.database().name()));
    shards.remove(-1);
    if (shards.isEmpty() || shards.lastKey() != shards.size() - 1) {
      throw incomplete();
    }
    return new DatabaseMap(
        rows.getFirst().clusterId(),
        rows.getFirst().generation(),
        rows.stream().map(CopyRow::database).distinct().toList(),
        new ArrayList<>(shards.values()));
  }

  StorageException incomplete() {
    return StorageException.retriable(
        "the database %s has an incomplete map, as during a restore".formatted(name),
        "Wait until the restore has finished. A backup must include all tables of the URL's schema.");
  }

  /** Returns the epoch of each lease, by shard. */
  Map<Integer, Long> leases() throws SQLException {
    Map<Integer, Long> epochs = new TreeMap<>();
    withRetries(() ->
            handle
                .select("select shard, epoch from mq_lease")
                .map((row, _) -> Map.entry(row.getInt(1), row.getLong(2)))
                .list())
        .forEach(lease -> epochs.put(lease.getKey(), lease.getValue()));
    return epochs;
  }

  String schema() throws SQLException {
    return Optional.ofNullable(connections.schema(handle))
        .orElseThrow(
            () -> new SQLException("the schema of the database URL does not exist", "3F000"));
  }

  /** Gives a database its identity but no copy. Returns false if the database already has one. */
  boolean claim(String id, String clusterId) throws SQLException {
    return unlessDuplicate(() -> insertIdentity(id, clusterId, 0));
  }

  /**
   * Replaces the copy and adds the leases of the database's new shards, in one transaction.
   *
   * @param before the content that the caller has read
   * @return false, without any change, if another process has changed the content meanwhile
   */
  boolean replace(DatabaseContent before, String id, DatabaseMap map) throws SQLException {
    String schema = schema();
    return unlessDuplicate(() -> {
      boolean unchanged =
          switch (before) {
            case Unmapped _ -> insertIdentity(id, map.clusterId(), map.generation());
            case Identity identity -> updateIdentity(identity, id, map);
          };
      if (unchanged) {
        writeRows(map);
        writeLeases(map.shardsOf(name), schema);
      }
      return unchanged;
    });
  }

  /** Lets the database also belong to the cluster under the id that the cluster is about to get. */
  void expectClusterId(String clusterId) throws SQLException {
    int _ = withRetries(() -> handle.execute("update mq_map set next_cluster_id = ?", clusterId));
  }

  private boolean insertIdentity(String id, String clusterId, long generation) {
    handle.execute(
        "insert into mq_map values (1, ?, ?, ?, '', ?)", name, id, clusterId, generation);
    handle.execute("insert into mq_cluster (version) values (?)", SchemaManager.MAP_VERSION);
    return true;
  }

  private boolean updateIdentity(Identity before, String id, DatabaseMap map) {
    return handle.execute(
            "update mq_map set database_name = ?, database_id = ?, cluster_id = ?,"
                + " next_cluster_id = '', generation = ? where generation = ? and database_id = ?",
            name,
            id,
            map.clusterId(),
            map.generation(),
            before.generation(),
            before.id())
        == 1;
  }

  private void writeRows(DatabaseMap map) {
    handle.execute("delete from mq_database");
    handle.execute("delete from mq_shard");
    try (PreparedBatch databases = handle.prepareBatch("insert into mq_database values (?, ?)");
        PreparedBatch shards = handle.prepareBatch("insert into mq_shard values (?, ?)")) {
      for (DatabaseMap.Database database : map.databases()) {
        databases.add(database.name(), database.id());
        map.shardsOf(database.name()).forEach(shard -> shards.add(shard, database.id()));
      }
      int[] _ = databases.execute();
      int[] _ = shards.execute();
    }
  }

  private void writeLeases(List<Integer> shards, String schema) {
    List<Integer> leased = handle.select("select shard from mq_lease").mapTo(Integer.class).list();
    for (int shard : leased) {
      // A growth of a cluster without a map can overlap with the first addition of a database.
      if (!shards.contains(shard)
          && handle.execute("delete from mq_lease where shard = ? and epoch = 0", shard) == 0) {
        throw MapRefusals.diverged(name, connections);
      }
    }
    for (int shard : shards) {
      if (!leased.contains(shard)) {
        handle.execute(ShardCreator.INSERT_LEASE, shard, SchemaNames.ofShard(schema, shard));
      }
    }
  }

  private boolean unlessDuplicate(Work<Boolean> transaction) throws SQLException {
    try {
      return withRetries(() -> handle.inTransaction(_ -> transaction.run()));
    } catch (SQLException e) {
      if (SqlFailure.isDuplicate(e)) {
        return false;
      }
      throw e;
    }
  }
}
