package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;

/**
 * Guards changes to a group's offset in its retry topic, which affect messages of other topics.
 * Skipping a message loses it for the group, so the caller needs permission on that message.
 * Blocks.
 *
 * @param offsets the broker's unchecked offset services
 */
record RetryOffsetGuard(OffsetServices offsets, PermissionChecker permissionChecker) {

  private static final int PAGE_SIZE = 256;

  /**
   * Rejects an offset change if the caller lacks permission on any message between the old and the
   * new offset.
   */
  void require(String group, QueueId queue, long to) {
    if (!MessageOrigin.isRetry(queue.topic())) {
      return;
    }
    long at = offsets.committed(group, queue, true).orElse(0);
    require(queue, Math.min(at, to), Math.max(at, to));
  }

  /** Rejects the caller if it lacks permission on a retry from an offset up to an end. */
  void require(QueueId queue, long from, long end) {
    if (from == end || !MessageOrigin.isRetry(queue.topic())) {
      return;
    }
    long next = Math.max(from, offsets.bounds(queue).min());
    MessagePermissions permissions = permissionChecker.messages(PermissionChecker.SUB_OR_UPDATE);
    while (next < end) {
      List<Message> page = offsets.look(queue, next, Math.clamp(end - next, 1, PAGE_SIZE));
      for (Message message : page) {
        Optional<String> refusal =
            message.queueOffset() < end ? permissions.refusal(message) : Optional.empty();
        if (refusal.isPresent()) {
          throw permissionChecker.rejection(blockedReason(message, refusal.get()));
        }
      }
      next = page.isEmpty() ? end : page.getLast().queueOffset() + 1;
    }
  }

  /** Explains why a group cannot advance past a message. */
  static String blockedReason(Message message, String refusal) {
    return "message %s of %s originates from another topic, and %s"
        .formatted(message.queueOffset(), message.queueId(), refusal);
  }
}
