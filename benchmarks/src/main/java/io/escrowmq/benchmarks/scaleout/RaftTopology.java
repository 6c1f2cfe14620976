package io.escrowmq.benchmarks.scaleout;

import java.util.List;
import java.util.stream.Stream;

/**
 * One or several new {@code raft} clusters, which share the shards equally.
 *
 * @param members the number of servers in each cluster
 * @param copies the number of replicas of each shard: three, or one on every member
 * @param settings further arguments of every server
 */
record RaftTopology(
    String name, Target target, int clusters, int members, int copies, List<String> settings)
    implements ClusterTopology {

  static final RaftTopology THREE = new RaftTopology("three", Target.BASELINE, 1, 3, 3, List.of());
  static final RaftTopology SIX = new RaftTopology("six", Target.DOUBLES, 1, 6, 3, List.of());

  static final List<RaftTopology> ALL =
      List.of(
          THREE,
          SIX,
          new RaftTopology("nine", Target.NONE, 1, 9, 3, List.of()),
          new RaftTopology("two-clusters", Target.DOUBLES, 2, 3, 3, List.of()),
          // A new cluster of six would start with three replicas.
          new RaftTopology("five-copies", Target.DOES_NOT_DOUBLE, 1, 5, 5, List.of()));

  /**
   * Returns the number of members that start a cluster. Only an even number starts with three
   * replicas, so the last member of an odd number is added afterwards.
   */
  int founders() {
    return copies < members ? members - members % 2 : members;
  }

  @Override
  public RaftTopology with(List<String> further) {
    List<String> all = Stream.concat(settings.stream(), further.stream()).toList();
    return new RaftTopology(name, target, clusters, members, copies, all);
  }

  @Override
  public RaftProcesses newProcesses() {
    return new RaftProcesses(this);
  }
}
