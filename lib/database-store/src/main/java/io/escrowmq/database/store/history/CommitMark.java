package io.escrowmq.database.store.history;

/**
 * The counters of one commit, which identify a point in the history of a store.
 *
 * @param group the number of the group commit; 0 if the number must not be compared, because the
 *     commit may not have been durable
 * @param position the last message position that was assigned
 * @param version the last row version that was assigned
 * @param storeMs the store time of the last write
 */
public record CommitMark(long group, long position, long version, long storeMs) {

  /** The state of a store that no server has opened yet. */
  public static final CommitMark NONE = new CommitMark(0, 0, 0, 0);

  /**
   * Whether this commit is missing from a store whose last commit is {@code newest}. Lower counters
   * alone do not prove a loss: if {@code newest} has a later store time, the loss has already been
   * recorded, or the store is a different one.
   */
  boolean isLostIn(CommitMark newest) {
    return (newest.group < group || newest.position < position) && newest.storeMs <= storeMs;
  }

  CommitMark max(CommitMark other) {
    return new CommitMark(
        Math.max(group, other.group),
        Math.max(position, other.position),
        Math.max(version, other.version),
        Math.max(storeMs, other.storeMs));
  }
}
