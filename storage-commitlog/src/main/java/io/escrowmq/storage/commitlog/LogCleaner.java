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
   * Deletes the segments before the log position {@code boundary}, whose data must no longer be
   * needed, and returns their number. {@code firstTimeMs} is the oldest store time of the remaining
   * data.
   */
  int deleteLogBefore(long boundary, long firstTimeMs) throws IOException;

  /** On a follower, deletes the segments and decisions that the leader has declared expired. */
  void followLeader() throws IOException;
}
