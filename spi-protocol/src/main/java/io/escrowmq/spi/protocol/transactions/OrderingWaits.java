package io.escrowmq.spi.protocol.transactions;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;

/**
 * Shows which committed transactions are still invisible, because an earlier ordered transaction is
 * undecided. Blocking and thread-safe.
 */
@Internal
public interface OrderingWaits {

  /** The maximum size of the result of {@link #blockers}. */
  int MAX_BLOCKERS = 100;

  /** The waits of a broker that does not order transactions. */
  OrderingWaits NONE =
      new OrderingWaits() {
        @Override
        public List<Blocker> blockers() {
          return List.of();
        }

        @Override
        public Optional<Blocker> blockerOf(String handle) {
          return Optional.empty();
        }
      };

  /** Returns the transactions that block others, longest wait first. */
  List<Blocker> blockers();

  /**
   * Returns the earliest blocker of a committed transaction, or the transaction itself if it is a
   * blocker.
   */
  Optional<Blocker> blockerOf(String handle);

  /**
   * An undecided transaction for which committed transactions wait, directly or through each other.
   *
   * @param waiting the number of committed transactions whose earliest blocker is this one
   * @param sinceMs the earliest commit among them, in milliseconds since the epoch
   */
  record Blocker(String handle, int waiting, long sinceMs) {}
}
