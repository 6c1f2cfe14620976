package io.escrowmq.broker.members;

import io.escrowmq.broker.blocks.BlockStorage;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.offsets.RewindGuard;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;

/**
 * Stores the start offsets of a new group that consumes only new messages. A client without an
 * offset starts at the current end of the queue. If that client restarted before its first commit,
 * it would start at the new end and skip messages. This class stores the end offset once, at the
 * first heartbeat. Queues from which no message has been deleted need no start offset, because a
 * group without an offset reads such a queue from offset 0.
 */
public record StartOffsets(
    BlockStorage storage, ReadChecks checks, OffsetTable offsets, RewindGuard rewindGuard) {

  /** Called when a member subscribes to a topic. Blocks. */
  public void subscribed(Heartbeat.Consumer consumer, Subscription subscription) {
    TopicConfig topic = checks.topics().find(subscription.topic());
    if (topic == null
        || consumer.from() != Heartbeat.ConsumeFrom.LAST_OFFSET
        || consumer.model() != Heartbeat.MessageModel.CLUSTERING
        || TopicNames.isRetry(topic.name())) {
      return;
    }
    checks.requireNotStreamInput(consumer.group(), topic.name());
    boolean stored = false;
    for (int queue = 0; queue < topic.readQueues(); queue++) {
      QueueId id = new QueueId(topic.name(), queue);
      QueueBounds bounds = storage.log().bounds(id);
      if (!storage.hasFirstMessageLocally(id) && offsets.find(consumer.group(), id).isEmpty()) {
        offsets.commitAsync(consumer.group(), id, rewindGuard.startOffset(id, bounds.max()));
        stored = true;
      }
    }
    if (stored) {
      offsets.flush();
    }
  }
}
