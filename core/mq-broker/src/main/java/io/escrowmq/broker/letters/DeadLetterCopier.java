package io.escrowmq.broker.letters;

import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.messages.PropertyTrimmer;
import io.escrowmq.broker.messages.SendRequestEncoder;
import io.escrowmq.broker.sending.MessageAdmission;
import io.escrowmq.broker.sending.SendOrigin;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.AttemptHistory;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;

/**
 * Builds the messages of resent and moved dead letters, without their failure history. Thread-safe.
 */
public final class DeadLetterCopier {

  /** The properties that describe the dead-lettering and the preceding attempts. */
  private static final List<String> DEAD_LETTER_PROPERTIES =
      List.of(
          MessageProperties.DEAD_LETTER_ORIGIN_TOPIC,
          MessageProperties.DEAD_LETTER_ORIGIN_MESSAGE_ID,
          MessageProperties.DELAY_LEVEL,
          AttemptHistory.PROPERTY,
          OriginalReference.NEWEST_BEFORE,
          ConsumerFailure.CLASS_PROPERTY,
          ConsumerFailure.MESSAGE_PROPERTY,
          DeathReason.PROPERTY,
          PropertyNames.HANDLED_FOR);

  /** The properties that mark a retry, or that would hold a moved message a second time. */
  private static final List<String> DELIVERY_PROPERTIES =
      List.of(
          MessageProperties.RETRY_TOPIC,
          MessageProperties.ORIGIN_MESSAGE_ID,
          MessageOrigin.MADE_OF,
          OriginalPlace.PROPERTY,
          MessageProperties.TRANSACTION,
          MessageProperties.DELAY_SECONDS,
          MessageProperties.DELAY_MS,
          MessageProperties.DELIVER_AT_MS);

  private final TopicManager topics;
  private final MessageAdmission admission;
  private final SendRequestEncoder encoder;

  public DeadLetterCopier(
      TopicManager topics, MessageAdmission admission, SendRequestEncoder encoder) {
    this.topics = topics;
    this.admission = admission;
    this.encoder = encoder;
  }

  /**
   * Returns the copy for a retry queue, with its attempt count reset to zero.
   *
   * @param newestBefore the value of {@link OriginalReference#NEWEST_BEFORE}
   * @param handled whether the operator overrides the letter's handler
   */
  Message retry(Message deadLetter, QueueId queue, Optional<Long> newestBefore, boolean handled) {
    String text = propertiesOf(deadLetter, handled);
    if (newestBefore.isPresent()) {
      text =
          MessageProperties.set(
              text, OriginalReference.NEWEST_BEFORE, newestBefore.get().toString());
    }
    String own = MessageProperties.remove(deadLetter.propertiesText(), MessageOrigin.MADE_OF);
    List<String> origins = MessageOrigin.all(deadLetter.topic(), own);
    if (!origins.isEmpty()) {
      text = MessageProperties.set(text, MessageProperties.RETRY_TOPIC, origins.getFirst());
    }
    if (origins.size() > 1) {
      // The group consumed the message from another group's dead-letter topic. Restore the property
      // that names the message's original topic, which was removed above.
      String first = MessageOrigin.of(deadLetter).orElseThrow();
      text = MessageProperties.set(text, MessageProperties.DEAD_LETTER_ORIGIN_TOPIC, first);
    }
    return deadLetter.toBuilder()
        .queue(queue)
        .storeHost(encoder.storeHost())
        .reconsumeTimes(0)
        .propertiesText(PropertyTrimmer.trim(text, queue.topic()))
        .build();
  }

  /** Returns the topic, or rejects it as the target of a move. */
  TopicConfig requireMoveTarget(String name) {
    if (!topics.isApplicationTopic(name)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "the topic " + name + " belongs to the system and does not accept dead letters",
          "Move the dead letters to an application topic.");
    }
    TopicConfig topic = topics.require(name);
    TopicManager.requireWritable(topic);
    if (TopicAttributes.isCompacted(topic)) {
      throw new BrokerException(
          ErrorCode.ILLEGAL_OPERATION,
          "topic "
              + name
              + " is compacted, so a dead letter could replace a newer value of its key",
          "Resend the dead letters to their group, or move them to a topic that is not compacted.");
    }
    return topic;
  }

  /** Returns the copy for an application topic. The rules for a producer's message apply. */
  Message moved(Message deadLetter, TopicConfig topic, boolean handled) {
    String text = without(propertiesOf(deadLetter, handled), DELIVERY_PROPERTIES);
    if (!TopicAttributes.isPriorityTopic(topic)) {
      text = MessageProperties.remove(text, PropertyNames.PRIORITY);
    }
    SendRequest request =
        new SendRequestBuilder(topic.name())
            .sender("", "", deadLetter.bornHost(), deadLetter.bornTimeMs())
            .flags(
                deadLetter.flag(), deadLetter.systemFlag() & ~MessageFormat.FLAG_TRANSACTION_MASK)
            .contents(text, deadLetter.body())
            .build();
    return admission.admit(request, topic, SendOrigin.CLIENT).encode();
  }

  private static String propertiesOf(Message deadLetter, boolean handled) {
    String text = without(deadLetter.propertiesText(), DEAD_LETTER_PROPERTIES);
    return handled
        ? MessageProperties.set(
            text, PropertyNames.HANDLED_FOR, TopicNames.groupOf(deadLetter.topic()))
        : text;
  }

  private static String without(String text, List<String> names) {
    String rest = text;
    for (String name : names) {
      rest = MessageProperties.remove(rest, name);
    }
    return rest;
  }
}
