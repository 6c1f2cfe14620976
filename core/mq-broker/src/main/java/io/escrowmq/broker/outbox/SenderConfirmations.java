package io.escrowmq.broker.outbox;

import io.escrowmq.spi.storage.TimeSource;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records when each source's database was last known to have all its batches. A relay appends,
 * checks its position and reports success only after it has compared its database with the broker,
 * and claims again if a renewal of its lease shows that the database has changed. An append
 * therefore confirms the database as of the claim. Two contacts with a renewal and no claim between
 * them confirm it as of the first. Thread-safe; does not block.
 */
public final class SenderConfirmations {

  /** Twice the interval in which a relay renews its lease. */
  private static final long MIN_CONTACT_DISTANCE_MS = 2_000;

  private static final long NEVER = Long.MIN_VALUE;

  private final TimeSource time;
  private final Map<String, Contacts> byPosition = new ConcurrentHashMap<>();

  /** The times are those of {@link TimeSource#steadyMs}. */
  private record Contacts(long claimedMs, long unconfirmedMs, long confirmedMs) {}

  public SenderConfirmations(TimeSource time) {
    this.time = time;
  }

  void onClaimed(String positionKey) {
    byPosition.merge(
        positionKey,
        new Contacts(time.steadyMs(), NEVER, NEVER),
        (known, claim) -> new Contacts(claim.claimedMs(), NEVER, known.confirmedMs()));
  }

  void onAppended(String positionKey) {
    onContact(positionKey);
    byPosition.computeIfPresent(
        positionKey,
        (_, it) ->
            new Contacts(
                it.claimedMs(), it.unconfirmedMs(), Math.max(it.claimedMs(), it.confirmedMs())));
  }

  void onContact(String positionKey) {
    long nowMs = time.steadyMs();
    byPosition.merge(
        positionKey,
        new Contacts(NEVER, nowMs, NEVER),
        (known, _) -> {
          if (known.unconfirmedMs() == NEVER) {
            return new Contacts(known.claimedMs(), nowMs, known.confirmedMs());
          }
          return nowMs - known.unconfirmedMs() < MIN_CONTACT_DISTANCE_MS
              ? known
              : new Contacts(known.claimedMs(), nowMs, known.unconfirmedMs());
        });
  }

  /** Whether the source's database was complete after a time of {@link TimeSource#steadyMs}. */
  boolean isConfirmedAfter(String positionKey, long steadyMs) {
    Contacts known = byPosition.get(positionKey);
    return known != null && known.confirmedMs() > steadyMs;
  }
}
