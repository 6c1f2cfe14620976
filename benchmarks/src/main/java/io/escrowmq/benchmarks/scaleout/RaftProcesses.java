package io.escrowmq.benchmarks.scaleout;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The running servers of a {@link RaftTopology}. */
final class RaftProcesses implements ClusterProcesses {

  /**
   * Segment files have their full size from the start. With the default sizes, the bytes of a short
   * run would count a server's replicas instead of its messages.
   */
  private static final List<String> SMALL_SEGMENTS =
      List.of(
          "--escrowmq.storage.raft.first-segment-bytes=1MB",
          "--escrowmq.storage.raft.segment-bytes=1MB");

  private final RaftTopology topology;
  private final List<RigCluster> clusters;

  RaftProcesses(RaftTopology topology) {
    this.topology = topology;
    this.clusters = Stream.generate(RigCluster::new).limit(topology.clusters()).toList();
  }

  @Override
  public void start(Path home, String topic) throws IOException, InterruptedException {
    for (int machine = 0; machine < machines(); machine++) {
      clusters.get(machine / topology.members()).launch(home, machine, settings(machine));
    }
    awaitHealthy();
    for (RigCluster cluster : clusters) {
      if (topology.founders() < topology.members()) {
        String member = memberAddress(cluster.servers().getLast().ports().machine());
        cluster
            .first()
            .changePlacement("{\"kind\":\"REBALANCE\",\"members\":[\"" + member + "\"]}");
      }
      cluster.createTopic(topic);
    }
  }

  private List<String> settings(int machine) {
    int first = machine - machine % topology.members();
    int listed = machine - first < topology.founders() ? topology.founders() : topology.members();
    List<String> settings = new ArrayList<>(SMALL_SEGMENTS);
    settings.add("--escrowmq.storage.type=raft");
    settings.add("--escrowmq.cluster.shards=" + ClusterTopology.SHARDS / topology.clusters());
    settings.add("--escrowmq.storage.raft.address=" + memberAddress(machine));
    settings.add(
        "--escrowmq.storage.raft.members="
            + IntStream.range(first, first + listed)
                .mapToObj(RaftProcesses::memberAddress)
                .collect(Collectors.joining(",")));
    settings.addAll(topology.settings());
    return settings;
  }

  private static String memberAddress(int machine) {
    return new PortBlock(machine).address(RigServer.MEMBER_PORT);
  }

  @Override
  public int machines() {
    return topology.clusters() * topology.members();
  }

  @Override
  public int copies() {
    return topology.copies();
  }

  @Override
  public List<RigCluster> clusters() {
    return clusters;
  }

  @Override
  public long cpuNanos() {
    return clusters.stream().mapToLong(RigCluster::cpuNanos).sum();
  }

  @Override
  public List<Long> storedBytes() {
    return clusters.stream()
        .flatMap(cluster -> cluster.servers().stream())
        .map(server ->
            children(server.data().resolve("raft").toFile())
                .mapToLong(shard -> size(new File(shard, "store")))
                .sum())
        .toList();
  }

  /** Uses {@code File}, for which a file that the server has just deleted is empty. */
  private static long size(File file) {
    return file.isDirectory() ? children(file).mapToLong(RaftProcesses::size).sum() : file.length();
  }

  private static Stream<File> children(File directory) {
    File[] children = directory.listFiles();
    return children == null ? Stream.empty() : Stream.of(children);
  }

  @Override
  public void close() {
    clusters.forEach(RigCluster::close);
  }
}
