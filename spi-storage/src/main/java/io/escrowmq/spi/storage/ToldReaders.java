package io.escrowmq.spi.storage;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * An engine's holder for the {@link QueueReaders} that the broker registers through {@link
 * Maintenance#readBy}. Until then, no message counts as read. Thread-safe.
 */
public final class ToldReaders implements QueueReaders {

  private final AtomicReference<QueueReaders> delegate =
      new AtomicReference<>(QueueReaders.UNKNOWN);

  /**
   * Delegates to these readers until the registration is closed or other readers are registered.
   */
  public Registration register(QueueReaders readers) {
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

  /**
   * Reduces a planned deletion, so that it spares the messages that {@link QueueReaders#keptFrom}
   * or a {@link RetentionGuard} protects. The caller must hold no lock that reads or writes need.
   *
   * @param expiringBelow for each affected queue, the exclusive end offset of the planned deletion
   * @param tables the tables of the engine's store
   * @return for each of these queues, the exclusive end offset of the permitted deletion; equal to
   *     the plan if no message must be kept
   */
  public Map<QueueId, Long> deletableBelow(Map<QueueId, Long> expiringBelow, Tables tables) {
    if (expiringBelow.isEmpty()) {
      return Map.of();
    }
    QueueReaders readers = delegate.get();
    Map<QueueId, Long> kept =
        readers.equals(QueueReaders.UNKNOWN)
            ? RetentionGuard.keptWithoutReaders(tables, expiringBelow.keySet())
            : readers.keptFrom(Map.copyOf(expiringBelow));
    Map<QueueId, Long> deletable = new HashMap<>(expiringBelow);
    deletable.replaceAll((queue, end) -> Math.min(end, kept.getOrDefault(queue, end)));
    readers.beforeDeletion(deletable);
    return deletable;
  }

  @Override
  public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
    return delegate.get().keptFrom(expiringBelow);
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

  @Override
  public void beforeDeletion(Map<QueueId, Long> deletedBelow) {
    delegate.get().beforeDeletion(deletedBelow);
  }
}
