package io.escrowmq.inbox;

import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;

/** Gives the simulation an inbox whose rows have the simulated time. */
public final class InboxClocks {
  private InboxClocks() {}

  public static Inbox inboxAt(long nowMs) {
    return Inbox.create().withClock(Clock.fixed(Instant.ofEpochMilli(nowMs), ZoneOffset.UTC));
  }
}
