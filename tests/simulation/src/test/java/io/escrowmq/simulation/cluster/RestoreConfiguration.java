package io.escrowmq.simulation.cluster;

import java.util.Set;
import java.util.stream.Stream;

/**
 * The cluster and the applications of a {@link RestoreRun}.
 *
 * @param instances the number of processes of each service
 * @param batchesExpire whether relays keep their batches too briefly for a complete repair
 * @param disabled the safeguards that a test turns off, without the knowledge of the checks
 */
public record RestoreConfiguration(
    ClusterRun.Configuration cluster,
    int instances,
    Listening listening,
    boolean batchesExpire,
    Set<Safeguard> disabled) {
  /** The way in which listeners receive. Ordered pops cannot have checkpoints. */
  public enum Listening {
    ORDERED_PULL,
    UNORDERED_PULL,
    POP
  }

  /** The parts of the product that the promise depends on. */
  public enum Safeguard {
    KEPT_BATCHES,
    CHECKPOINTS,
    DERIVED_IDS,
    OFFSET_CHECK,
    NEW_CLUSTER_ID
  }

  boolean has(Safeguard safeguard) {
    return !disabled.contains(safeguard);
  }

  /** Returns the configurations with one server, shard or instance, or without expiry. */
  public Stream<RestoreConfiguration> simplifications() {
    return Stream.of(
            with(1, cluster.shards(), instances, batchesExpire),
                with(cluster.servers(), 1, instances, batchesExpire),
            with(cluster.servers(), cluster.shards(), 1, batchesExpire),
                with(cluster.servers(), cluster.shards(), instances, false))
        .filter(it -> !equals(it));
  }

  private RestoreConfiguration with(int servers, int shards, int processes, boolean expiring) {
    return new RestoreConfiguration(
        new ClusterRun.Configuration(servers, shards), processes, listening, expiring, disabled);
  }

  @Override
  public String toString() {
    return "servers=%d, shards=%d, instances=%d, %s, batchesExpire=%s"
        .formatted(cluster.servers(), cluster.shards(), instances, listening, batchesExpire);
  }
}
