package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.MessageDesk.DelayedMessage;
import io.escrowmq.spi.protocol.letters.MessageDesk.DelayedPage;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Guards changes to and deletions of retry and dead-letter topics: the operation is rejected if an ACL entry denies the caller the origin topic of any message in them. Blocks. Reads all the messages if the caller has an entry that denies a topic, and nothing otherwise.
 * @param broker the unchecked services
 */
record FailedMessages(BrokerServices broker, Access access) {

  private static final int AT_ONCE = 500;

  /**
   * Rejects the deletion of a group that reads a denied topic or has failed messages from one.
   */
  void requireToDelete(String group) {
    if (!access.isDeniedTopics()) {
      return;
    }
    broker.operations().groups().progress().of(group).keySet().stream()
        .map(QueueId::topic)
        .distinct()
        .forEach(topic -> access.requireNotDenied(Resource.topic(topic), Access.UPDATE));
    require(MessageOrigin.retriesOf(group), Access.DELETE);
    require(MessageOrigin.deadLettersOf(group), Access.DELETE);
  }

  /**
   * Rejects a change to or the deletion of a retry or dead-letter topic that contains a message from a denied topic.
   */
  void require(String topic, Set<Action> anyOf) {
    if (!MessageOrigin.holdsFailed(topic) || !access.isDeniedTopics()) {
      return;
    }
    Optional<TopicConfig> config = broker.topics().configured(topic);
    MessageRights rights = access.messages(anyOf);
    int queues = config.map(it -> Math.max(it.readQueues(), it.writeQueues())).orElse(0);
    for (int queue = 0; queue < queues; queue++) {
      requireVisible(new QueueId(topic, queue), rights);
    }
    if (queues > 0 && MessageOrigin.isRetry(topic)) {
      requireWaiting(topic, rights);
    }
  }

  private void requireVisible(QueueId queue, MessageRights rights) {
    QueueBounds bounds = broker.offsets().bounds(queue);
    long next = bounds.min();
    while (next < bounds.max()) {
      List<Message> some = broker.offsets().look(queue, next, AT_ONCE);
      for (Message message : some) {
        access.refuse(rights.denial(queue.topic(), MessageOrigin.all(message)));
      }
      next = some.isEmpty() ? bounds.max() : some.getLast().queueOffset() + 1;
    }
  }

  private void requireWaiting(String topic, MessageRights rights) {
    Optional<String> cursor = Optional.empty();
    do {
      DelayedPage page =
          broker.operations().messageDesk().delayed(Optional.of(topic), cursor, AT_ONCE);
      for (DelayedMessage message : page.messages()) {
        access.refuse(rights.denial(topic, message.origins()));
      }
      cursor = page.cursor();
    } while (cursor.isPresent());
  }
}
