package io.escrowmq.simulation.cluster;

import static io.escrowmq.simulation.cluster.SharedDatabase.HOME;
import static io.escrowmq.simulation.cluster.SharedDatabase.SECOND;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.catalog.CatalogReader;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.rewind.RewindRows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/** Adds the second database and its shards, and stops one database at a time. */
final class DatabaseOperator {
  private static final String WORKER = "databases";

  private final SimulatedCluster cluster;
  private final ClusterClient client;

  DatabaseOperator(SimulatedCluster cluster) {
    this.cluster = cluster;
    this.client = new ClusterClient(cluster, WORKER);
  }

  /** Adds a shard, and first its database if that is new. Then runs the action. */
  boolean addShard(String database, Runnable then) {
    if (cluster.isComposed()) {
      cluster.submit(WORKER, () -> grow(database, then));
    }
    return cluster.isComposed() && cluster.shards() < SimulatedCluster.MAX_SHARDS;
  }

  private void grow(String database, Runnable then) {
    cluster.awaitNone(
        Invariant.AVAILABILITY,
        "servers never registered in the added database: %s",
        () -> {
          cluster.database().addDatabase(database);
          return serversIn(HOME).stream().filter(it -> !serversIn(database).contains(it)).toList();
        });
    if (cluster.shards() < SimulatedCluster.MAX_SHARDS) {
      cluster.database().addShard(database);
      int shard = cluster.shards() - 1;
      cluster.record("added-shard", shard);
      awaitService(List.of(shard), "added shards never served: %s");
      then.run();
    }
  }

  private List<String> serversIn(String database) {
    return cluster.database().register(database).servers().stream().map(it -> it.name()).toList();
  }

  /**
   * Stops a database. The outage lasts until each shard of the other database has served a request,
   * so that a shard that depends on the stopped database fails the run.
   *
   * @param beforeStart gets the name of the database, which is still down
   */
  boolean stop(int choice, long minDurationMs, Consumer<String> beforeStart) {
    if (cluster.isComposed()) {
      cluster.submit(
          WORKER,
          () -> {
            List<String> names = cluster.database().names();
            String name = names.get(choice % names.size());
            cluster.database().setDown(name, true);
            cluster.record("database-down", name);
            cluster.clients().sleepMs(SimulatedServer.LEASE.toMillis() + minDurationMs);
            awaitService(independentOf(name), "while " + name + " is down, shards never serve: %s");
            beforeStart.accept(name);
            cluster.database().setDown(name, false);
            cluster.record("database-up", name);
          });
    }
    return cluster.isComposed();
  }

  /**
   * Omits the shards that lack the newest catalog or have not compared it since a restore, which
   * may wait for the stopped database. After a restore of both databases, only a server may have
   * the newest catalog.
   */
  private List<Integer> independentOf(String name) {
    SharedDatabase store = cluster.database();
    long newest =
        LongStream.concat(
                IntStream.range(0, cluster.shards()).mapToLong(this::catalogVersion),
                cluster.servers().stream()
                    .flatMap(it -> it.running().stream())
                    .mapToLong(it -> it.catalog().image().version()))
            .max()
            .orElse(0);
    return store.shardsIn(name.equals(HOME) ? SECOND : HOME).stream()
        .filter(it -> catalogVersion(it) == newest)
        .filter(it ->
            store
                .contents(it)
                .tables()
                .scan(RewindRows.TABLE, Bytes.EMPTY, Optional.empty(), 1)
                .isEmpty())
        .toList();
  }

  private long catalogVersion(int shard) {
    return new CatalogReader(cluster.database().contents(shard)::tables).refresh().version();
  }

  private void awaitService(List<Integer> shards, String symptom) {
    List<Integer> waiting = new ArrayList<>(shards);
    cluster.awaitNone(
        Invariant.AVAILABILITY,
        symptom,
        () -> {
          waiting.removeIf(it -> client.call(it, DatabaseOperator::requireServing).succeeded());
          return waiting;
        });
  }

  /** A lock request fails unless the broker serves. */
  static CompletionStage<MessageBroker> requireServing(MessageBroker broker) {
    broker.consuming().lock(GroupReaders.GROUPS.getFirst(), WORKER, List.of());
    return CompletableFuture.completedFuture(broker);
  }
}
