package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.history.CommitMark;

/**
 * The counters in the newest row of {@code mq_group}. A group modifies a copy, which replaces the
 * original when the group is committed. Not thread-safe.
 */
public final class StoreCounters {

  public long lastGroup;
  public long lastPosition;
  public long lastVersion;
  public int lastQueueId;
  public long storeMs;
  public long visibleMessages;
  public long visibleBytes;
  public long holds;

  public CommitMark mark() {
    return new CommitMark(lastGroup, lastPosition, lastVersion, storeMs);
  }

  public StoreCounters copy() {
    StoreCounters copy = new StoreCounters();
    copy.lastGroup = lastGroup;
    copy.lastPosition = lastPosition;
    copy.lastVersion = lastVersion;
    copy.lastQueueId = lastQueueId;
    copy.storeMs = storeMs;
    copy.visibleMessages = visibleMessages;
    copy.visibleBytes = visibleBytes;
    copy.holds = holds;
    return copy;
  }
}
