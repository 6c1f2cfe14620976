package io.escrowmq.benchmarks.scaleout;

import java.util.List;

/** The machines of one side of the comparison, and how they form clusters. */
interface ClusterTopology {

  /** The number of shards of every side. */
  int SHARDS = 12;

  /** The result that a side must have, relative to the baseline. */
  enum Target {
    /** The other sides of the same engine are compared with this side. */
    BASELINE,
    /** Twice the machines: the rate must nearly double, and each machine's bytes nearly halve. */
    DOUBLES,
    /** A negative control: if this side's rate doubles, the rig does not measure scale-out. */
    DOES_NOT_DOUBLE,
    /** The figures are only reported. */
    NONE
  }

  /** Returns the name in {@code --sides}. */
  String name();

  Target target();

  /** Returns this topology with further arguments for every server. */
  ClusterTopology with(List<String> further);

  /** Returns the processes of a new side, which are not started yet. */
  ClusterProcesses newProcesses();
}
