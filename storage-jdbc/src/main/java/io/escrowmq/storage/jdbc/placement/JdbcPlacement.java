package io.escrowmq.storage.jdbc.placement;

import static io.escrowmq.spi.storage.placement.PlacementReport.HOME_DATABASE;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorePlacement;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.placement.PlacementPlan;
import io.escrowmq.spi.storage.placement.PlacementReport;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Reports and changes the {@link DatabaseMap}. Any server can make a change. Thread-safe. */
public final class JdbcPlacement implements StorePlacement {
  private final DatabaseMapManager maps;
  private final DatabaseMonitor monitor;
  private final Function<String, ConnectionFactory> reload;

  /**
   * Creates the placement.
   *
   * @param reload reads the settings of a database again, or throws a refusal if there are none
   */
  public JdbcPlacement(
      DatabaseMapManager maps,
      DatabaseMonitor monitor,
      Function<String, ConnectionFactory> reload) {
    this.reload = reload;
    this.maps = maps;
    this.monitor = monitor;
  }

  @Override
  public Optional<PlacementReport> report() {
    DatabaseMap map = maps.current();
    List<PlacementReport.Shard> shards =
        IntStream.range(0, map.shardCount())
            .mapToObj(shard ->
                new PlacementReport.Shard(
                    shard, List.of(map.databaseOf(shard)), monitor.shardBytes(shard), List.of()))
            .toList();
    List<PlacementReport.Database> databases = map.names().stream().map(monitor::state).toList();
    // A cluster with one database grows without a new generation.
    long version = map.generation() + map.shardCount();
    return Optional.of(new PlacementReport(map.isStored(), version, List.of(), shards, databases));
  }

  @Override
  public PlacementPlan plan(PlacementChange change) {
    return apply(change, false);
  }

  @Override
  public PlacementPlan start(PlacementChange change) {
    return apply(change, true);
  }

  @Override
  public void recordIds() {
    new MapChanger(maps).recordClusterId();
  }

  private PlacementPlan apply(PlacementChange change, boolean commits) {
    MapChanger changer = new MapChanger(maps);
    return switch (change) {
      case PlacementChange.Grow it -> changer.grow(it.shards(), it.database(), commits);
      case PlacementChange.AddDatabase it -> changer.add(it.name(), settingsOf(it.name()), commits);
      case PlacementChange.RemoveDatabase it -> changer.remove(it.name(), commits);
      case PlacementChange.Rebalance _,
          PlacementChange.RemoveMembers _,
          PlacementChange.MoveReplica _,
          PlacementChange.CancelMoves _ ->
          throw StorageException.refused(
              "this store has no replicas of its own that could be moved: a shard stays in its database",
              "Its servers divide the shards among themselves: start or stop a server instead. For more storage, run './mq cluster database add NAME'.");
    };
  }

  private ConnectionFactory settingsOf(String added) {
    if (added.equals(HOME_DATABASE)) {
      throw StorageException.refused(
          "the name home belongs to the database of escrowmq.storage.jdbc.url",
          "Choose another name for the new database.");
    }
    if (!JdbcOptions.isDatabaseName(added)) {
      throw StorageException.refused(
          "'" + added + "' is not a valid name of a database",
          "Name the database as in the settings: use " + JdbcOptions.DATABASE_NAME_RULE + ".");
    }
    return reload.apply(added);
  }
}
