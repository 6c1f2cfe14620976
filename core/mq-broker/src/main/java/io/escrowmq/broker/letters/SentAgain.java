package io.escrowmq.broker.letters;

import io.escrowmq.broker.messages.Encoder;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.Topics;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Target;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;

/** Makes a message out of a dead letter as if it had never failed. Reads the store. */
record SentAgain(MessageLog log, Topics topics, Encoder encoder) {

  private static final int POSITION_DIGITS = 16;

  /** What belongs to the death of a message, and to attempts before it. */
  private static final List<String> OF_DEATH =
      List.of(
          MessageProperties.DEAD_LETTER_ORIGIN_TOPIC,
          MessageProperties.DEAD_LETTER_ORIGIN_MESSAGE_ID,
          MessageProperties.DELAY_LEVEL,
          AttemptHistory.PROPERTY,
          DeathReason.PROPERTY);

  /** The message that goes to the target, with no failed attempts. */
  Message of(Message letter, Target target) {
    String text = letter.propertiesText();
    for (String name : OF_DEATH) {
      text = MessageProperties.remove(text, name);
    }
    QueueId queue =
        switch (target) {
          case GROUP -> retryQueue(letter);
          case TOPIC -> topicQueue(letter);
        };
    if (target == Target.TOPIC) {
      text = MessageProperties.remove(text, MessageProperties.RETRY_TOPIC);
      text = MessageProperties.remove(text, MessageProperties.ORIGIN_MESSAGE_ID);
    } else if (wasElsewhereBefore(letter)) {
      // The group read it among another group's letters: it still belongs to the first topic.
      String first = MessageOrigin.of(letter).orElseThrow();
      text = MessageProperties.set(text, MessageProperties.DEAD_LETTER_ORIGIN_TOPIC, first);
    }
    return letter.toBuilder()
        .queue(queue)
        .storeHost(encoder.storeHost())
        .reconsumeTimes(0)
        .propertiesText(text)
        .build();
  }

  private static boolean wasElsewhereBefore(Message letter) {
    String own = MessageProperties.remove(letter.propertiesText(), MessageOrigin.MADE_OF);
    return MessageOrigin.all(letter.topic(), own).size() > 1;
  }

  private QueueId retryQueue(Message letter) {
    TopicConfig retry = topics.require(TopicNames.retryOf(TopicNames.groupOf(letter.topic())));
    return new QueueId(retry.name(), spread(letter, retry));
  }

  /** The queue it was in: messages that belong together stay together. */
  private QueueId topicQueue(Message letter) {
    String name =
        MessageOrigin.of(letter)
            .orElseThrow(() ->
                new BrokerException(
                    ErrorCode.ILLEGAL_OPERATION,
                    "letter %s of %s does not say which topic it is from"
                        .formatted(letter.queueOffset(), letter.queueId()),
                    "Send its content to the right topic as a new message."));
    TopicConfig topic = topics.require(name);
    Topics.requireWritable(topic);
    if (topics.isSystemName(name)) { // a letter says itself where it is from
      throw new BrokerException(
          ErrorCode.NO_PERMISSION,
          "the topic " + name + " belongs to the system, and takes no dead letters",
          "Send its content as a new message, which is checked.");
    }
    int queue =
        letter
            .property(MessageProperties.DEAD_LETTER_ORIGIN_MESSAGE_ID)
            .flatMap(this::at)
            .filter(original -> original.topic().equals(name))
            .filter(original -> original.uniqueKey().equals(letter.uniqueKey()))
            .map(Message::queue)
            .filter(number -> number < topic.writeQueues())
            .orElseGet(() -> spread(letter, topic));
    return new QueueId(name, queue);
  }

  private Optional<Message> at(String offsetId) {
    if (offsetId.length() < POSITION_DIGITS) {
      return Optional.empty();
    }
    try {
      String digits = offsetId.substring(offsetId.length() - POSITION_DIGITS);
      long position = Long.parseLong(digits, 16);
      return position < 0 ? Optional.empty() : log.at(position);
    } catch (NumberFormatException _) {
      return Optional.empty(); // an id of somebody else's making
    }
  }

  private static int spread(Message letter, TopicConfig topic) {
    return (int) Math.floorMod(letter.queueOffset(), (long) Math.max(1, topic.writeQueues()));
  }
}
