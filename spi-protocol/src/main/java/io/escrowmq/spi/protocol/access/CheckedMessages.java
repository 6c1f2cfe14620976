package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

record CheckedMessages(BrokerServices broker, MessageDesk desk, Access access)
    implements MessageDesk {

  @Override
  public List<Course> courses(Message message) {
    access.requireMessage(message, Access.GET);
    return desk.courses(message);
  }

  @Override
  public DelayedPage delayed(Optional<String> topic, Optional<String> cursor, int limit) {
    if (topic.isPresent()) {
      access.requireTopic(topic.get(), Access.GET);
    } else {
      access.requireCluster(Access.GET);
    }
    DelayedPage page = desk.delayed(topic, cursor, limit);
    MessageRights rights = access.messages(Access.GET);
    List<DelayedMessage> allowed =
        access.allowed(page.messages(), it -> rights.refusal(it.topic(), it.origins()));
    return new DelayedPage(page.total(), page.scanned(), allowed, page.cursor());
  }

  @Override
  public DeadLetterDesk deadLetters() {
    return new CheckedLetters(broker.offsets(), desk.deadLetters(), access);
  }

  /**
   * Checks one caller's permissions on dead letters. A caller that may update a group may resend the group's dead letters, unless an entry denies reading them or sending to their topics.
   */
  private record CheckedLetters(OffsetServices offsets, DeadLetterDesk desk, Access access)
      implements DeadLetterDesk {

    @Override
    public Map<Long, Resend> resends(QueueId letters, List<Long> offsets) {
      access.requireTopic(letters.topic(), Access.LOOK);
      return desk.resends(letters, offsets);
    }

    @Override
    public Open open(QueueId letters, long fromOffset, long endOffset) {
      access.requireTopic(letters.topic(), Access.LOOK);
      return desk.open(letters, fromOffset, endOffset);
    }

    @Override
    public Target target(String consumerGroup) {
      access.requireGroup(consumerGroup, Access.LOOK);
      return desk.target(consumerGroup);
    }

    @Override
    public Outcome resend(Order order) {
      access.requireGroup(order.consumerGroup(), Access.UPDATE);
      if (access.isDeniedTopics()) {
        order.letters().forEach(letter -> requireToSend(order.consumerGroup(), letter));
      }
      return desk.resend(order);
    }

    @Override
    public void consumed(String consumerGroup, Letter letter, String operator) {
      access.requireGroup(consumerGroup, Access.SUB);
      desk.consumed(consumerGroup, letter, operator);
    }

    private void requireToSend(String group, Letter letter) {
      QueueId queue = new QueueId(MessageOrigin.deadLettersOf(group), letter.queue());
      offsets.look(queue, letter.offset(), 1).stream()
          .filter(message -> message.queueOffset() == letter.offset())
          .forEach(access::requireNotDeniedToSend);
    }
  }
}
