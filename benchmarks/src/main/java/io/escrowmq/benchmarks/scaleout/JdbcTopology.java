package io.escrowmq.benchmarks.scaleout;

import java.util.List;
import java.util.stream.Stream;

/**
 * One new {@code jdbc} cluster, whose PostgreSQL servers share the shards equally. The databases
 * have the budgets; the EscrowMQ servers have none, and are the same on every side.
 *
 * @param settings further arguments of every server
 */
record JdbcTopology(String name, Target target, int databases, List<String> settings)
    implements ClusterTopology {

  static final List<JdbcTopology> ALL =
      List.of(
          new JdbcTopology("one-database", Target.BASELINE, 1, List.of()),
          new JdbcTopology("two-databases", Target.DOUBLES, 2, List.of()));

  @Override
  public JdbcTopology with(List<String> further) {
    return new JdbcTopology(
        name, target, databases, Stream.concat(settings.stream(), further.stream()).toList());
  }

  @Override
  public JdbcProcesses newProcesses() {
    return new JdbcProcesses(this);
  }
}
