package io.escrowmq.broker.consuming;

import io.escrowmq.broker.members.ConsumeModeTracker;
import io.escrowmq.broker.offsets.OffsetTable;
import io.escrowmq.broker.pop.PopDeliveryStatus;
import io.escrowmq.broker.runtime.QueueMessages;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Moves the resent dead letters of a group that has changed from POP to pulling into the retry
 * topic that the group pulls. A copy and the offset after its original are written together.
 * Blocks; one thread runs the passes.
 */
public final class ResentMessageMover {
  private final Storage storage;
  private final TimeSource time;
  private final TopicManager topics;
  private final OffsetTable offsets;
  private final ConsumeModeTracker modes;

  public ResentMessageMover(
      Storage storage,
      TimeSource time,
      TopicManager topics,
      OffsetTable offsets,
      ConsumeModeTracker modes) {
    this.storage = storage;
    this.time = time;
    this.topics = topics;
    this.offsets = offsets;
    this.modes = modes;
  }

  public void run() {
    topics.list().stream()
        .map(TopicConfig::name)
        .filter(TopicNames::isPopRetry)
        .filter(it -> pullsWithRetries(TopicNames.groupOf(it), TopicNames.poppedTopicOf(it)))
        .forEach(it -> move(TopicNames.groupOf(it), new QueueId(it, 0)));
  }

  private boolean pullsWithRetries(String group, String topic) {
    return modes.activeTopics(group).containsAll(List.of(topic, TopicNames.retryOf(group)))
        && !modes.lastPopped(group, topic)
        && !modes.mixedTopics(group).contains(topic);
  }

  private void move(String group, QueueId source) {
    QueueId target = new QueueId(TopicNames.retryOf(group), 0);
    // The leases are read once, because the commit of the first page drops all of them.
    LongPredicate unacknowledged = PopDeliveryStatus.unacknowledged(storage, time, group, source);
    for (List<Message> page = nextPage(group, source);
        !page.isEmpty();
        page = nextPage(group, source)) {
      WriteBatch.Builder batch = WriteBatch.builder();
      page.stream()
          .filter(it -> unacknowledged.test(it.queueOffset()))
          .forEach(
              it -> batch.add(new Mutation.Append(target, it.toBuilder().queue(target).build())));
      long next = page.getLast().queueOffset() + 1;
      batch.add(offsets.preparePut(group, source, next));
      StoreWrites.atomic(storage, batch.build(), () -> offsets.commitAsync(group, source, next));
      offsets.flush();
    }
  }

  private List<Message> nextPage(String group, QueueId queue) {
    long offset = offsets.find(group, queue).orElse(0);
    return QueueMessages.page(storage.log(), queue, offset, storage.log().bounds(queue).max());
  }
}
