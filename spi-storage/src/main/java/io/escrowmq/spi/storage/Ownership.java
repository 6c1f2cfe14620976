package io.escrowmq.spi.storage;

import java.time.Duration;
import java.util.Optional;

/**
 * Leases with fencing epochs, which determine the writer of each scope when several servers share a
 * store. On a single-node engine, every acquisition succeeds once the previous lease was released
 * or has expired. Thread-safe.
 *
 * <p>Cost: each method makes a lookup, and at most one write.
 */
public interface Ownership {

  /**
   * Acquires the scope if it is free, and increments its epoch.
   *
   * @param owner the name of this server, shown to other servers
   * @return the lease, or empty if another owner's lease has not expired
   */
  Optional<Lease> acquire(String scope, String owner, Duration timeToLive);

  /** Extends a lease that is still current. Returns empty if the lease was lost. */
  Optional<Lease> renew(Lease lease, Duration timeToLive);

  /** Releases a lease early. Does nothing if the lease was already lost. */
  void release(Lease lease);

  /** The scope's lease as last written, expired or not. */
  Optional<Lease> current(String scope);

  /**
   * A lease.
   *
   * @param epoch the epoch for {@link Mutation.Fence}; increases with every acquisition and never
   *     repeats
   * @param expiresAtMs milliseconds since the epoch, by the store's clock
   */
  record Lease(String scope, String owner, long epoch, long expiresAtMs) {}
}
