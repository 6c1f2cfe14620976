package io.escrowmq.broker.pop;

import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;
import java.util.function.LongPredicate;

/** Gives pull consumption access to the {@link QueueModeLock}s. Thread-safe. */
public interface QueueModeLocks {

  /** Returns the lock if the group has consumed the queue since the start. Does not block. */
  Optional<QueueModeLock> findLock(String group, QueueId queue);

  /** Returns the lock, which then reflects the stored POP state. The first call blocks. */
  QueueModeLock restoreLock(String group, QueueId queue);

  /** Returns a snapshot of the offsets that POP consumers have not finished. Blocks. */
  LongPredicate unacknowledged(String group, QueueId queue);
}
