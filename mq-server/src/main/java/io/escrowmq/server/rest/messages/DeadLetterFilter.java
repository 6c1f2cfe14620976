package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects dead letters.
 *
 * @param topic the original topic; null for all
 * @param search a case-insensitive substring of the unique id, keys, tag or uncompressed body; null
 *     for all
 */
record DeadLetterFilter(@Nullable String topic, @Nullable String search)
    implements Predicate<Message> {

  DeadLetterFilter {
    topic = topic == null || topic.isBlank() ? null : topic;
    search = search == null || search.isBlank() ? null : search;
  }

  boolean matchesAll() {
    return topic == null && search == null;
  }

  @Override
  public boolean test(Message message) {
    return (topic == null || topic.equals(origin(message)))
        && (search == null || new SearchText(search).isInKeysOrBody(message));
  }

  /**
   * Returns the original topic of the dead letter, or its current topic if the original is not
   * recorded.
   */
  static String origin(Message message) {
    return MessageOrigin.of(message).orElseGet(message::topic);
  }
}
