package io.escrowmq.simulation.cluster;

import java.util.Set;
import java.util.stream.Stream;

/**
 * The cluster and the applications of a {@link RestoreRun}.
 *
 * @param instances the number of processes of each service
 * @param batchesExpire whether relays keep their batches too briefly for a complete repair
 * @param neighbour whether a service without {@code keep-sent} shares the sender's database
 * @param disabled the safeguards that a test turns off, without the knowledge of the checks
 */
public record RestoreConfiguration(
    ClusterRun.Configuration cluster,
    int instances,
    Listening listening,
    boolean batchesExpire,
    boolean neighbour,
    Set<Safeguard> disabled) {
  /** The way in which listeners receive. Ordered pops cannot have checkpoints. */
  public enum Listening {
    ORDERED_PULL,
    UNORDERED_PULL,
    POP,
    KEYED_PULL,
    KEYED_POP;

    /** Whether the listeners keep the order of keys, and send progress reports. */
    boolean isKeyed() {
      return this == KEYED_PULL || this == KEYED_POP;
    }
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

  /** Returns the configurations with one server, shard or instance, or with one feature less. */
  public Stream<RestoreConfiguration> simplifications() {
    return Stream.of(
            withSize(1, cluster.shards(), instances),
            withSize(cluster.servers(), 1, instances),
            withSize(cluster.servers(), cluster.shards(), 1),
            new RestoreConfiguration(cluster, instances, listening, false, neighbour, disabled),
            new RestoreConfiguration(cluster, instances, listening, batchesExpire, false, disabled))
        .filter(it -> !equals(it));
  }

  private RestoreConfiguration withSize(int servers, int shards, int processes) {
    return new RestoreConfiguration(
        new ClusterRun.Configuration(servers, shards, cluster.composed()),
        processes,
        listening,
        batchesExpire,
        neighbour,
        disabled);
  }

  @Override
  public String toString() {
    return "servers=%d, shards=%d, composed=%s, instances=%d, %s, batchesExpire=%s, neighbour=%s"
        .formatted(
            cluster.servers(),
            cluster.shards(),
            cluster.composed(),
            instances,
            listening,
            batchesExpire,
            neighbour);
  }
}
