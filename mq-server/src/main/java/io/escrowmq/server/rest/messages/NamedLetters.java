package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters whose unique id or one of whose keys equals the search text. The index finds them immediately, even among a million, and the scan of the remaining dead letters skips them.
 * @param letters the dead letters, newest first; empty if more match than fit on a page
 */
record NamedLetters(List<Message> letters) implements Predicate<Message> {

  NamedLetters {
    letters = List.copyOf(letters);
  }

  /**
   * Queries the index of a dead-letter topic. The limit is the page size.
   */
  static NamedLetters find(
      OffsetServices offsets, String topic, @Nullable String search, Stretch stretch, int limit) {
    if (search == null || search.isBlank()) {
      return new NamedLetters(List.of());
    }
    Set<Message> found = new LinkedHashSet<>();
    for (MessageIndex.Field field : MessageIndex.Field.values()) {
      MessageIndex.Answer answer =
          offsets.find(
              new MessageIndex.Query(
                  topic,
                  field,
                  search.strip(),
                  stretch.fromMs(),
                  stretch.toMs(),
                  limit,
                  Optional.empty()));
      if (answer.continuation().isPresent()) {
        return new NamedLetters(List.of());
      }
      found.addAll(answer.messages());
    }
    if (found.size() > limit) {
      return new NamedLetters(List.of());
    }
    return new NamedLetters(
        found.stream().sorted(Comparator.comparing(Spot::of).reversed()).toList());
  }

  /**
   * Whether the given dead letter is one of these.
   */
  @Override
  public boolean test(Message letter) {
    return letters.stream()
        .anyMatch(it -> it.queueOffset() == letter.queueOffset() && it.queue() == letter.queue());
  }
}
