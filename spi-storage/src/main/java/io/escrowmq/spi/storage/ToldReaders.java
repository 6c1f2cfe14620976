package io.escrowmq.spi.storage;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/** Holds the {@link QueueReaders} registered with an engine. For use by engines. Thread-safe. */
public final class ToldReaders implements QueueReaders {

  private final AtomicReference<QueueReaders> delegate =
      new AtomicReference<>(QueueReaders.UNKNOWN);

  /**
   * Delegates to these readers until the registration is closed or other readers are registered.
   */
  public Registration tell(QueueReaders readers) {
    delegate.set(readers);
    return () -> {
      boolean _ = delegate.compareAndSet(readers, QueueReaders.UNKNOWN);
    };
  }

  /** Whether all readers have read these queues at least up to these offsets. */
  public boolean haveRead(Map<QueueId, Long> offsets) {
    Map<QueueId, Long> read = readUntil(offsets.keySet());
    return offsets.entrySet().stream()
        .allMatch(wanted -> read.getOrDefault(wanted.getKey(), -1L) >= wanted.getValue());
  }

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    return delegate.get().readUntil(queues);
  }

  @Override
  public void forgotten(Map<QueueId, QueueBounds> messages) {
    Map<QueueId, QueueBounds> gone = new HashMap<>(messages);
    gone.values().removeIf(offsets -> offsets.size() <= 0);
    if (!gone.isEmpty()) {
      delegate.get().forgotten(gone);
    }
  }
}
