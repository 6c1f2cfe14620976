package io.escrowmq.storage.commitlog.log;

/** Whether a log belongs to a single node or is replicated. */
public enum LogKind {
  /** The log of a single node. */
  SINGLE(1),
  /** The log of a member of a replicated store. */
  REPLICATED(2);

  private final int version;

  LogKind(int version) {
    this.version = version;
  }

  /**
   * Returns the format version that is written into segment headers. Each kind has its own version,
   * so that a server without replication support rejects replicated segments.
   */
  int version() {
    return version;
  }

  /**
   * Returns whether a log of this kind may contain segments of the given kind. A replicated log may
   * begin with the segments of a single node.
   */
  boolean opens(LogKind segment) {
    return this == REPLICATED || segment == SINGLE;
  }
}
