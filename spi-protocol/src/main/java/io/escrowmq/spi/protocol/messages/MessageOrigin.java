package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Determines the origin topics of failed messages. Retry and dead-letter topics contain messages of
 * other topics, and each message names its origin. In any other topic, the origin properties are
 * ignored. Stateless.
 */
@Internal
public final class MessageOrigin {

  /**
   * The property that lists, separated by spaces, all input topics from which a stream may have
   * derived a message.
   */
  public static final String MADE_OF = "EMQ_STREAM_INPUTS";

  private static final String RETRY = "%RETRY%";
  private static final String DEAD_LETTERS = "%DLQ%";

  private MessageOrigin() {}

  /** Whether the topic is a retry topic. */
  public static boolean isRetry(String topic) {
    return topic.startsWith(RETRY);
  }

  /** Whether the topic is a retry or dead-letter topic. */
  public static boolean isRetryOrDeadLetter(String topic) {
    return isRetry(topic) || topic.startsWith(DEAD_LETTERS);
  }

  /** Returns the name of a group's retry topic. */
  public static String retriesOf(String consumerGroup) {
    return RETRY + consumerGroup;
  }

  /** Returns the name of a group's dead-letter topic. */
  public static String deadLettersOf(String consumerGroup) {
    return DEAD_LETTERS + consumerGroup;
  }

  /** Returns the group of a dead-letter topic, or empty for any other topic. */
  public static Optional<String> groupOfLetters(String topic) {
    return topic.startsWith(DEAD_LETTERS)
        ? Optional.of(topic.substring(DEAD_LETTERS.length()))
        : Optional.empty();
  }

  /** Returns the topic to which a failed message was first sent, if the message names one. */
  public static Optional<String> of(Message message) {
    List<String> all = all(message);
    return all.stream()
        .filter(topic -> !isRetryOrDeadLetter(topic))
        .findFirst()
        .or(() -> all.stream().findFirst());
  }

  /** Returns all origin topics of a message; see {@link #all(String, String)}. */
  public static List<String> all(Message message) {
    return all(message.topic(), message.propertiesText());
  }

  /**
   * Returns all origin topics that a message names, starting with the topic from which its group
   * read it. The list has further entries if that topic was itself another group's dead-letter
   * topic, or if a stream application derived the message from its inputs.
   *
   * @param topic the topic that contains the message
   */
  public static List<String> all(String topic, String propertiesText) {
    return isRetryOrDeadLetter(topic)
        ? Stream.of(
                MessageProperties.RETRY_TOPIC, MessageProperties.DEAD_LETTER_ORIGIN_TOPIC, MADE_OF)
            .flatMap(name -> MessageProperties.find(propertiesText, name).stream())
            .flatMap(names -> Stream.of(names.split(" ", -1)))
            .filter(name -> !name.isEmpty())
            .distinct()
            .toList()
        : List.of();
  }
}
