package io.escrowmq.device.topics;

import io.escrowmq.device.topics.rows.SessionRow;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * The filters and topics of a large session that have changed since its snapshot was written, so
 * that the next write can store only these changes; see {@link SessionStore}. Nothing is tracked if
 * the next write will store the whole session.
 */
final class SessionChanges {
  private static final int MIN_CHANGES = 32;

  final Set<String> filters = new LinkedHashSet<>(0);
  final Set<String> topics = new HashSet<>(0);

  /**
   * Whether the session was {@linkplain ConnectedSession#isCaughtUp caught up} when it was last
   * written. If the session is still caught up, a checkpoint need not write it again.
   */
  boolean storedCaughtUp;

  private int maxChanges;

  /** Returns whether the stored snapshot and these changes describe the session. */
  boolean isTracking() {
    return maxChanges > 0;
  }

  /**
   * Begins to track the changes since a snapshot. The number of tracked changes is limited to about
   * the square root of the snapshot's number of entries, which balances the size of each write
   * against the frequency of snapshots.
   */
  void onSnapshot(SessionRow snapshot) {
    stopTracking();
    int entries =
        snapshot.filters().size() + snapshot.caughtUp().size() + snapshot.lagging().size();
    maxChanges = Math.max(MIN_CHANGES, (int) Math.sqrt(2.0 * entries));
  }

  void stopTracking() {
    maxChanges = 0;
    filters.clear();
    topics.clear();
  }

  void filter(String text) {
    add(filters, text);
  }

  void topic(String topic) {
    add(topics, topic);
  }

  private void add(Set<String> changed, String name) {
    if (isTracking() && changed.add(name) && filters.size() + topics.size() > maxChanges) {
      stopTracking();
    }
  }
}
