package io.escrowmq.broker.delays;

import io.escrowmq.broker.writes.ScheduledHold;
import io.escrowmq.spi.storage.HoldId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * The messages of one queue that the store refuses to release, each with the later messages of its
 * ordering key. Not thread-safe.
 */
final class RefusedHolds {

  private final PriorityQueue<Refusal> byRetry =
      new PriorityQueue<>(
          Comparator.<Refusal>comparingLong(it -> it.backoff.retryAtMs())
              .thenComparing(Refusal::hold));
  private final Map<String, Refusal> byKey = new HashMap<>();
  private final Set<HoldId> ids = new HashSet<>();

  /** Limits the rate of failed retries, however many messages are refused. */
  private long pausedUntilMs = Long.MIN_VALUE;

  private record Refusal(
      ScheduledHold hold, String key, List<ScheduledHold> successors, Backoff backoff) {}

  /** Returns the number of refused messages and their successors. */
  int size() {
    return ids.size();
  }

  boolean blocksKeys() {
    return !byKey.isEmpty();
  }

  /** Adds a refused message. An empty ordering key blocks no other message. */
  void add(ScheduledHold hold, String key, long nowMs) {
    if (!addIfBlocked(hold, key) && ids.add(hold.id())) {
      Refusal refusal = new Refusal(hold, key, new ArrayList<>(), new Backoff());
      refusal.backoff.onFailure(nowMs);
      byRetry.add(refusal);
      if (!key.isEmpty()) {
        byKey.put(key, refusal);
      }
    }
  }

  /** Keeps a message behind the refused message of its key. Returns false if there is none. */
  boolean addIfBlocked(ScheduledHold hold, String key) {
    Refusal refusal = byKey.get(key);
    if (refusal != null && ids.add(hold.id())) {
      refusal.successors.add(hold);
    }
    return refusal != null;
  }

  long retryAtMs() {
    return byRetry.isEmpty()
        ? Long.MAX_VALUE
        : Math.max(pausedUntilMs, byRetry.element().backoff.retryAtMs());
  }

  /** Returns the message to retry next. */
  ScheduledHold next() {
    return byRetry.element().hold;
  }

  void onRetryFailed(long nowMs) {
    Refusal refusal = byRetry.remove();
    refusal.backoff.onFailure(nowMs);
    byRetry.add(refusal);
    pausedUntilMs = nowMs + Backoff.MIN_PAUSE_MS;
  }

  /** Removes the retried message, and returns the messages that waited for it. */
  List<ScheduledHold> onRetrySucceeded() {
    Refusal refusal = byRetry.remove();
    byKey.remove(refusal.key);
    ids.remove(refusal.hold.id());
    refusal.successors.forEach(it -> ids.remove(it.id()));
    return refusal.successors;
  }
}
