package io.escrowmq.node.catalog;

import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Decides whether all servers are upgraded. A server of an earlier release that disappears may only
 * have been paused, or cut off from the store, so it counts until another server replaces it or
 * three leases have passed. Thread-safe.
 */
public final class UpgradeTracker {
  /**
   * Releases without a catalog end a server's name with eight random digits, later ones with ten.
   */
  private static final Pattern EARLIER_RELEASE = Pattern.compile(".*/[0-9a-f]{8}");

  private static final int GRACE_LEASES = 3;

  private final Supplier<Set<String>> liveServers;
  private final TimeSource time;
  private final long graceNanos;
  private int expectedServers;
  private long lastSeenNanos;

  /** Creates a tracker. {@code liveServers} returns the last known names, without blocking. */
  public UpgradeTracker(Supplier<Set<String>> liveServers, Duration lease, TimeSource time) {
    this.liveServers = liveServers;
    this.time = time;
    this.graceNanos = lease.toNanos() * GRACE_LEASES;
  }

  /** Looks at the live servers. Must be called several times in each lease. */
  public synchronized boolean areServersUpgraded() {
    Set<String> live = liveServers.get();
    if (live.stream().anyMatch(EARLIER_RELEASE.asMatchPredicate())) {
      expectedServers = live.size();
      lastSeenNanos = time.nanos();
      return false;
    }
    if (live.size() >= expectedServers || time.nanos() - lastSeenNanos > graceNanos) {
      expectedServers = 0;
    }
    return expectedServers == 0;
  }
}
