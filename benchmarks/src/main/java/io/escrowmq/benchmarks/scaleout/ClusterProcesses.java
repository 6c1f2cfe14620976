package io.escrowmq.benchmarks.scaleout;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The running processes of a {@link ClusterTopology}. */
interface ClusterProcesses extends AutoCloseable {

  /**
   * Starts the side with empty stores, and waits until it serves a topic that has one queue on each
   * shard.
   *
   * @param home a new directory for data and logs
   */
  void start(Path home, String topic) throws IOException, InterruptedException;

  /** Returns the number of machines that have a budget. Each listens in its {@link PortBlock}. */
  int machines();

  /** Returns the number of machines that receive each message. */
  int copies();

  /** Returns the clusters, which have equal numbers of shards. */
  List<RigCluster> clusters();

  /** Returns the processor time that the processes have used, in nanoseconds. */
  long cpuNanos();

  /** Returns the size of each machine's stored data. */
  List<Long> storedBytes() throws IOException;

  /** Returns the server of each shard; an empty string for a shard that is not served. */
  default List<String> serversOfShards() throws IOException, InterruptedException {
    List<String> servers = new ArrayList<>();
    for (RigCluster cluster : clusters()) {
      servers.addAll(cluster.serversOfShards());
    }
    return servers;
  }

  /** Waits until every machine has all its messages, and every shard is served. */
  default void awaitHealthy() throws IOException, InterruptedException {
    for (RigCluster cluster : clusters()) {
      cluster.awaitHealthy();
    }
  }

  @Override
  void close();
}
