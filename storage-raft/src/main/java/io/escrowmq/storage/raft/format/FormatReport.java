package io.escrowmq.storage.raft.format;

/**
 * The formats that a member reports in its heartbeats.
 *
 * @param readable the newest format that the member's version can read
 * @param required the format that other members must be able to read, or this member refuses them
 * @param written the format that the member writes as a leader
 */
public record FormatReport(int readable, int required, int written) {

  /** Stands for the report of a version that reports no formats. */
  public static final FormatReport FIRST =
      new FormatReport(ClusterFormat.FIRST, ClusterFormat.FIRST, ClusterFormat.FIRST);
}
