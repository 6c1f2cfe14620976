package io.escrowmq.node.placement;

import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.StorePlacement;
import io.escrowmq.spi.storage.placement.PlacementChange;
import io.escrowmq.spi.storage.placement.PlacementPlan;
import io.escrowmq.spi.storage.placement.PlacementReport;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Adds the cluster's rules for new shards and for problems to a store's placement. A store without
 * a placement, such as Apache Ignite, supports only {@link PlacementChange.Grow}. Blocking and
 * thread-safe.
 */
public final class PlacementService implements StorePlacement {

  private final SharedStore store;
  private final BooleanSupplier hasCatalog;
  private final int maxShards;

  /**
   * Creates the service.
   *
   * @param hasCatalog whether the catalog is active, without which a new shard would move keys
   */
  public PlacementService(SharedStore store, BooleanSupplier hasCatalog, int maxShards) {
    this.store = store;
    this.hasCatalog = hasCatalog;
    this.maxShards = maxShards;
  }

  @Override
  public Optional<PlacementReport> report() {
    return store.placement().report();
  }

  /** See {@link SharedStore#reloadSettingsFrom}. */
  public void reloadSettingsFrom(Supplier<StorageSettings> source) {
    store.reloadSettingsFrom(source);
  }

  /** Returns the shards' replicas, except those that moves are filling or have replaced. Cheap. */
  public List<ShardReplicas> requiredReplicas() {
    return RequiredReplicas.of(store.replicas(), report());
  }

  /** Returns the problems; none on a server that is no member, because its map is outdated. */
  public List<PlacementProblem> problems() {
    return report()
        .filter(_ -> store.members().outsider().isEmpty())
        .map(report -> new PlacementCheck(report, store.replicas()).problems())
        .orElse(List.of());
  }

  @Override
  public PlacementPlan plan(PlacementChange change) {
    requireCatalogFor(change);
    if (change instanceof PlacementChange.Grow(int shards, String database)) {
      PlacementPlan growth = checkedGrowth(shards);
      if (database.isEmpty() && (growth.newShards().isEmpty() || report().isEmpty())) {
        return growth;
      }
    }
    return listingCancelled(change, store.placement()::plan);
  }

  @Override
  public PlacementPlan start(PlacementChange change) {
    requireCatalogFor(change);
    if (change instanceof PlacementChange.Grow(int shards, String database)) {
      PlacementPlan growth = checkedGrowth(shards);
      if (database.isEmpty() && growth.newShards().isEmpty()) {
        return growth;
      }
      if (database.isEmpty() && report().isEmpty()) {
        store.leases().grow(shards);
        return growth;
      }
    }
    return listingCancelled(change, store.placement()::start);
  }

  /** The copies of the catalog let the shards of one database serve without shard 0. */
  private void requireCatalogFor(PlacementChange change) {
    if (change instanceof PlacementChange.AddDatabase && !hasCatalog.getAsBoolean()) {
      throw StorageException.refused(
          "no database was added, because the cluster has no catalog yet",
          "Wait until every shard is served, and try again.");
    }
  }

  /** A cancellation starts no move, so its plan lists the moves that it ends instead. */
  private PlacementPlan listingCancelled(
      PlacementChange change, Function<PlacementChange, PlacementPlan> action) {
    if (!(change instanceof PlacementChange.CancelMoves(int number))) {
      return action.apply(change);
    }
    List<PlacementPlan.Move> cancelled =
        report().stream()
            .flatMap(report -> report.shards().stream())
            .filter(shard -> shard.shard() == number)
            .flatMap(shard -> shard.moves().stream())
            .filter(move -> move.phase() != PlacementReport.Phase.SWITCHING)
            .map(move -> new PlacementPlan.Move(number, move.from(), move.to(), 0))
            .toList();
    PlacementPlan _ = action.apply(change);
    return new PlacementPlan(List.of(), List.of(), List.of(), cancelled);
  }

  /** Returns the plan of a growth without replicas, or throws if the cluster cannot grow so. */
  private PlacementPlan checkedGrowth(int shards) {
    int before = report().map(it -> it.shards().size()).orElseGet(this::leasedShards);
    if (shards < before || shards > maxShards) {
      throw StorageException.refused(
          "the cluster has %s shards, and cannot have %s".formatted(before, shards),
          "Name the total number, at most %s. Shards cannot be removed.".formatted(maxShards));
    }
    if (shards > before && !hasCatalog.getAsBoolean()) {
      throw StorageException.refused(
          "no shard was added, because the cluster has no catalog yet, so keys would move",
          "Wait until every shard is served, and try again.");
    }
    List<PlacementPlan.NewShard> added =
        IntStream.range(before, shards)
            .mapToObj(shard -> new PlacementPlan.NewShard(shard, List.of()))
            .toList();
    return new PlacementPlan(List.of(), List.of(), added, List.of());
  }

  private int leasedShards() {
    return store.leases().shards().size();
  }
}
