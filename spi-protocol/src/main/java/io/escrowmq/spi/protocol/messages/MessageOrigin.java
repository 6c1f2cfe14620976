package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Where a message was before its group failed at it. Retry and dead-letter topics hold messages of
 * other topics, and each says which; what a message of any other topic says means nothing.
 * Stateless.
 */
public final class MessageOrigin {

  /** The property with all topics that a stream may have made a message of, between blanks. */
  public static final String MADE_OF = "EMQ_STREAM_INPUTS";

  private static final String RETRY = "%RETRY%";
  private static final String DEAD_LETTERS = "%DLQ%";

  private MessageOrigin() {}

  /** Whether a topic holds messages on their way to another attempt. */
  public static boolean isRetry(String topic) {
    return topic.startsWith(RETRY);
  }

  /** Whether a topic holds messages that a group failed at. */
  public static boolean holdsFailed(String topic) {
    return isRetry(topic) || topic.startsWith(DEAD_LETTERS);
  }

  /** The topic of the messages that a group failed at and gets again. */
  public static String retriesOf(String consumerGroup) {
    return RETRY + consumerGroup;
  }

  /** The topic of the messages that a group gave up. */
  public static String deadLettersOf(String consumerGroup) {
    return DEAD_LETTERS + consumerGroup;
  }

  /** The group that gave up the messages of a topic; empty if it holds no such messages. */
  public static Optional<String> groupOfLetters(String topic) {
    return topic.startsWith(DEAD_LETTERS)
        ? Optional.of(topic.substring(DEAD_LETTERS.length()))
        : Optional.empty();
  }

  /** The topic that the message was first sent to, if it is in another one now and says so. */
  public static Optional<String> of(Message message) {
    List<String> all = all(message);
    return all.stream()
        .filter(topic -> !holdsFailed(topic))
        .findFirst()
        .or(() -> all.stream().findFirst());
  }

  /** Every topic that the message comes from, as the other method says. */
  public static List<String> all(Message message) {
    return all(message.topic(), message.propertiesText());
  }

  /**
   * Every topic that a message says it comes from, first the one that its group read it from. There
   * are more where that held the dead letters of another group, or a stream has made it.
   *
   * @param topic that the message is in
   */
  public static List<String> all(String topic, String propertiesText) {
    return holdsFailed(topic)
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
