package io.escrowmq.database.store.writing;

import io.escrowmq.spi.storage.HoldStatus;

/** Defines how decided holds are stored, and which decisions count as expired. Thread-safe. */
public final class StoredDecisions {

  public static final int RELEASED = 1;
  public static final int DISCARDED = 2;

  private volatile long expiredBeforeMs;

  /** Treats decisions made before the given time as expired from now on. */
  public void expireBefore(long timeMs) {
    expiredBeforeMs = timeMs;
  }

  /** Returns a copy in which no further decisions expire, for a snapshot. */
  public StoredDecisions snapshot() {
    StoredDecisions copy = new StoredDecisions();
    copy.expireBefore(expiredBeforeMs);
    return copy;
  }

  /** Returns the earliest decision time that is still retained. */
  public long sinceMs() {
    return expiredBeforeMs;
  }

  /** Returns the decision, or {@code UNKNOWN} if it has expired. */
  public HoldStatus unlessExpired(HoldStatus decision) {
    return decision.decidedAtMs() < expiredBeforeMs ? HoldStatus.UNKNOWN : decision;
  }

  public static int codeOf(HoldStatus decision) {
    return decision.state() == HoldStatus.State.RELEASED ? RELEASED : DISCARDED;
  }
}
