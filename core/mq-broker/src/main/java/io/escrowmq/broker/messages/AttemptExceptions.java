package io.escrowmq.broker.messages;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import java.util.List;

/**
 * A stored retry has the exception of its previous attempt, for the message's history. Consumers do
 * not receive that exception, because they may recognize a dead letter by its properties.
 */
public final class AttemptExceptions {

  private AttemptExceptions() {}

  /**
   * Whether a message is a retry whose {@link ConsumerFailure} is that of its previous attempt. The
   * retry of a dead letter, also of a forwarded one, keeps the letter's exception, because the
   * letter's handler reads it.
   */
  public static boolean appliesTo(String topic, String propertiesText) {
    return TopicNames.isRetry(topic)
        && DeathReason.of(propertiesText).isEmpty()
        && MessageOrigin.all(topic, propertiesText).stream().noneMatch(TopicNames::isDeadLetter);
  }

  /** Returns the properties that a consumer receives with a stored message. */
  public static String deliveredProperties(Message stored) {
    String text = stored.propertiesText();
    return appliesTo(stored.topic(), text) ? ConsumerFailure.UNKNOWN.in(text) : text;
  }

  /** Returns the stored records of a topic as a consumer receives them. */
  public static List<Message> asDelivered(String topic, List<Message> records) {
    return TopicNames.isRetry(topic)
        ? records.stream().map(AttemptExceptions::asDelivered).toList()
        : records;
  }

  private static Message asDelivered(Message stored) {
    if (stored.isRecordBatch()) {
      return stored;
    }
    String text = deliveredProperties(stored);
    return text.equals(stored.propertiesText())
        ? stored
        : stored.toBuilder()
            .propertiesText(text)
            .build()
            .stamped(stored.queueOffset(), stored.position(), stored.storeTimeMs());
  }
}
