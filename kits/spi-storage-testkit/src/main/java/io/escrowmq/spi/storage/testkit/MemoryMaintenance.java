package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.ToldReaders;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;

/**
 * Applies retention and reports statistics. An in-memory store has no checksums to verify and
 * nothing to checkpoint.
 */
final class MemoryMaintenance implements Maintenance {

  private final MemoryStoreLock storeLock;
  private final MemoryContents contents;
  private final MemoryWriter writer;
  private final RetentionPolicy retention;
  private final ToldReaders readers = new ToldReaders();

  MemoryMaintenance(
      MemoryStoreLock storeLock,
      MemoryContents contents,
      MemoryWriter writer,
      RetentionPolicy retention) {
    this.storeLock = storeLock;
    this.contents = contents;
    this.writer = writer;
    this.retention = retention;
  }

  @Override
  public void retain() {
    Map<QueueId, Long> permitted =
        readers.deletableBelow(
            storeLock.withLock(this::planDeletion), new MemoryTables(storeLock, contents));
    Map<QueueId, QueueBounds> gone = new HashMap<>();
    boolean _ =
        storeLock.withLock(() -> {
          for (Message oldest : new ArrayList<>(contents.visible.values())) {
            if (oldest.queueOffset() >= permitted.getOrDefault(oldest.queueId(), 0L)) {
              break;
            }
            long offset = oldest.queueOffset();
            contents.trim(oldest.queueId(), offset + 1);
            gone.merge(
                oldest.queueId(),
                new QueueBounds(offset, offset + 1),
                (first, next) -> new QueueBounds(first.min(), next.max()));
          }
          return contents.decided.values().removeIf(writer::isExpired);
        });
    readers.forgotten(gone);
  }

  @Override
  public Registration readBy(QueueReaders queueReaders) {
    return readers.register(queueReaders);
  }

  @Override
  public void checkpoint() {
    storeLock.withLock(() -> contents);
  }

  @Override
  public Verification verify() {
    return storeLock.withLock(
        () -> new Verification(contents.visible.size(), contents.visibleBytes));
  }

  @Override
  public Map<String, Long> statistics() {
    return storeLock.withLock(() ->
        Map.of(
            "visible-messages", (long) contents.visible.size(),
            "visible-bytes", contents.visibleBytes,
            "holds", (long) contents.held.size(),
            "queues", (long) contents.queues.size()));
  }

  @Override
  public StorageHealth health() {
    return storeLock.isClosed()
        ? new StorageHealth(StorageHealth.State.DOWN, "the store is closed", "Open it again.")
        : StorageHealth.UP;
  }

  /** Returns, by queue, the exclusive end offset of the messages that the policy deletes. */
  private Map<QueueId, Long> planDeletion() {
    Map<QueueId, Long> planned = new HashMap<>();
    long remainingBytes = contents.visibleBytes;
    for (Message oldest : contents.visible.values()) {
      if (!isDeletable(oldest, remainingBytes)) {
        break;
      }
      planned.put(oldest.queueId(), oldest.queueOffset() + 1);
      remainingBytes -= oldest.size();
    }
    return planned;
  }

  private boolean isDeletable(Message message, long storeBytes) {
    return writer.nowMs() - message.storeTimeMs() > retention.maxAge().toMillis()
        || storeBytes > retention.maxBytes();
  }
}
