package io.escrowmq.storage.commitlog;

import java.io.IOException;

/** Deletes the data that a retention run has found to be expired. One call at a time. */
interface LogCleaner {

  /**
   * Returns false if another node decides the expiry, in which case retention does not search for
   * expired data.
   */
  boolean decidesExpiry();

  void deleteDecisionsBefore(long beforeMs) throws IOException;

  /**
   * Deletes the log before the boundary, which must no longer be needed. The time is the store time
   * of the first remaining frame. Returns the number of deleted segments.
   */
  int deleteLogBefore(long boundary, long firstTimeMs) throws IOException;

  /** On a follower, deletes the segments and decisions that the leader has declared expired. */
  void followLeader() throws IOException;
}
