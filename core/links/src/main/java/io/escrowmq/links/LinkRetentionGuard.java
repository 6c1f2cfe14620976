package io.escrowmq.links;

import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Adds the messages that links have not yet copied to the messages that retention must keep. */
record LinkRetentionGuard(QueueReaders readers, OutboundTopics outbound) implements QueueReaders {

  @Override
  public Map<QueueId, Long> readUntil(Set<QueueId> queues) {
    return readers.readUntil(queues);
  }

  @Override
  public void forgotten(Map<QueueId, QueueBounds> messages) {
    readers.forgotten(messages);
  }

  @Override
  public Map<QueueId, Long> keptFrom(Map<QueueId, Long> expiringBelow) {
    Map<QueueId, Long> kept = new HashMap<>(readers.keptFrom(expiringBelow));
    outbound
        .keptFrom(expiringBelow.keySet())
        .forEach((queue, offset) -> kept.merge(queue, offset, Math::min));
    return kept;
  }

  @Override
  public void beforeDeletion(Map<QueueId, Long> deletedBelow) {
    readers.beforeDeletion(deletedBelow);
  }
}
