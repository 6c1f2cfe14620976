package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Simulates consumers without lag, so that the engine may delete any message before its retention
 * ends when the disk is full.
 */
public final class ReadersThatKeepUp implements QueueReaders {

  /** Creates readers that have consumed every queue to its end. */
  public ReadersThatKeepUp() {}

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    return queues.stream().collect(Collectors.toMap(Function.identity(), _ -> Long.MAX_VALUE));
  }

  @Override
  public void forgotten(Map<QueueId, QueueBounds> messages) {}
}
