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
 * Guards changes to and deletions of retry and dead-letter topics: the operation is rejected if the
 * topic contains a message from an origin topic that an ACL entry denies to the caller. Blocks. The
 * topic is read completely, but only for a caller that has such a denying entry.
 *
 * @param broker the unchecked services
 */
record RetryAndDeadLetterGuard(BrokerServices broker, PermissionChecker permissionChecker) {

  private static final int PAGE_SIZE = 500;

  /** Rejects the deletion of a group that reads a denied topic or has failed messages from one. */
  void requireToDelete(String group) {
    if (!permissionChecker.hasDeniedTopics()) {
      return;
    }
    broker.operations().groups().progress().of(group).keySet().stream()
        .map(QueueId::topic)
        .distinct()
        .forEach(topic ->
            permissionChecker.requireNotDenied(Resource.topic(topic), PermissionChecker.UPDATE));
    require(MessageOrigin.retriesOf(group), PermissionChecker.DELETE);
    require(MessageOrigin.deadLettersOf(group), PermissionChecker.DELETE);
  }

  /**
   * Rejects a change to or the deletion of a retry or dead-letter topic that contains a message
   * from a denied topic.
   */
  void require(String topic, Set<Action> anyOf) {
    if (!MessageOrigin.isRetryOrDeadLetter(topic) || !permissionChecker.hasDeniedTopics()) {
      return;
    }
    Optional<TopicConfig> config = broker.topics().configured(topic);
    MessagePermissions permissions = permissionChecker.messages(anyOf);
    int queues = config.map(it -> Math.max(it.readQueues(), it.writeQueues())).orElse(0);
    for (int queue = 0; queue < queues; queue++) {
      requireVisible(new QueueId(topic, queue), permissions);
    }
    if (queues > 0 && MessageOrigin.isRetry(topic)) {
      requireWaiting(topic, permissions);
    }
  }

  private void requireVisible(QueueId queue, MessagePermissions permissions) {
    QueueBounds bounds = broker.offsets().bounds(queue);
    long next = bounds.min();
    while (next < bounds.max()) {
      List<Message> page = broker.offsets().look(queue, next, PAGE_SIZE);
      for (Message message : page) {
        permissionChecker.throwIfRejected(
            permissions.denial(queue.topic(), MessageOrigin.all(message)));
      }
      next = page.isEmpty() ? bounds.max() : page.getLast().queueOffset() + 1;
    }
  }

  private void requireWaiting(String topic, MessagePermissions permissions) {
    Optional<String> cursor = Optional.empty();
    do {
      DelayedPage page =
          broker.operations().messageAdmin().delayed(Optional.of(topic), cursor, PAGE_SIZE);
      for (DelayedMessage message : page.messages()) {
        permissionChecker.throwIfRejected(permissions.denial(topic, message.origins()));
      }
      cursor = page.cursor();
    } while (cursor.isPresent());
  }
}
