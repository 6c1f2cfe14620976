package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Message;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects dead letters.
 * @param topic the original topic; null for all
 * @param search a case-insensitive substring of the unique id, keys, tag or uncompressed body; null for all
 */
record LetterFilter(@Nullable String topic, @Nullable String search) implements Predicate<Message> {

  LetterFilter {
    topic = topic == null || topic.isBlank() ? null : topic;
    search = search == null || search.isBlank() ? null : search;
  }

  boolean wantsAll() {
    return topic == null && search == null;
  }

  @Override
  public boolean test(Message letter) {
    return (topic == null || topic.equals(origin(letter)))
        && (search == null || new SearchText(search).isInKeysOrBody(letter));
  }

  /**
   * Returns the original topic of the dead letter, or its current topic if the original is not recorded.
   */
  static String origin(Message letter) {
    return MessageOrigin.of(letter).orElseGet(letter::topic);
  }
}
