package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Resource;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

record CheckedOffsets(OffsetServices offsets, Access access) implements OffsetServices {

  @Override
  public OptionalLong committed(String consumerGroup, QueueId queue, boolean zeroIfYoung) {
    access.requireTopic(queue.topic(), Access.LOOK);
    access.requireGroup(consumerGroup, Access.LOOK);
    return offsets.committed(consumerGroup, queue, zeroIfYoung);
  }

  @Override
  public void commit(String consumerGroup, QueueId queue, long offset) {
    access.requireTopic(queue.topic(), Access.SUB_OR_UPDATE);
    access.requireGroup(consumerGroup, Access.SUB_OR_UPDATE);
    new Skips(offsets, access).require(consumerGroup, queue, offset);
    offsets.commit(consumerGroup, queue, offset);
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    access.requireLook(Resource.topic(queue.topic()));
    return offsets.bounds(queue);
  }

  @Override
  public long offsetAt(QueueId queue, long timeMs, boolean upper) {
    access.requireLook(Resource.topic(queue.topic()));
    return offsets.offsetAt(queue, timeMs, upper);
  }

  @Override
  public List<Message> look(QueueId queue, long fromOffset, int limit) {
    access.requireMessages(queue.topic(), Access.READ);
    List<Message> found = offsets.look(queue, fromOffset, limit);
    if (!MessageOrigin.holdsFailed(queue.topic())) {
      return found;
    }
    List<Message> shown = access.messages(Access.READ).shown(found);
    shown.stream()
        .flatMap(message -> Withheld.reason(message).stream())
        .findFirst()
        .ifPresent(access::leftOut);
    return shown;
  }

  /**
   * Checks the permission on the topic of the message found. If there is no message, only authentication is required.
   */
  @Override
  public Optional<Message> at(long position) {
    Principal _ = access.user();
    Optional<Message> found = offsets.at(position);
    found.ifPresent(message -> requireToRead(access, message));
    return found;
  }

  static void requireToRead(Access access, Message message) {
    access.requireUnnamed(message, Access.READ, "look at the message at this address");
  }

  /**
   * Omits the messages that the caller may not see. If all results are omitted, throws with the reason.
   */
  @Override
  public MessageIndex.Answer find(MessageIndex.Query query) {
    access.requireMessages(query.topic(), Access.READ);
    MessageIndex.Answer answer = offsets.find(query);
    MessageRights rights = access.messages(Access.READ);
    List<Message> allowed = access.allowed(answer.messages(), rights::refusal);
    if (allowed.isEmpty() && !answer.messages().isEmpty() && answer.continuation().isEmpty()) {
      access.requireMessage(answer.messages().getFirst(), Access.READ);
    }
    return new MessageIndex.Answer(allowed, answer.continuation());
  }
}
