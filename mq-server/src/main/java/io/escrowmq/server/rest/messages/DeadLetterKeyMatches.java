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
 * The dead letters whose unique id or key equals the search text. They are looked up in the index,
 * which is fast even among a million, and the scan of the remaining dead letters skips them.
 *
 * @param messages the dead letters, newest first; empty if more match than fit on a page
 */
record DeadLetterKeyMatches(List<Message> messages) implements Predicate<Message> {

  DeadLetterKeyMatches {
    messages = List.copyOf(messages);
  }

  /** Queries the index of a dead-letter topic. The limit is the page size. */
  static DeadLetterKeyMatches find(
      OffsetServices offsets,
      String topic,
      @Nullable String search,
      TimeRange timeRange,
      int limit) {
    if (search == null || search.isBlank()) {
      return new DeadLetterKeyMatches(List.of());
    }
    Set<Message> found = new LinkedHashSet<>();
    for (MessageIndex.Field field : MessageIndex.Field.values()) {
      MessageIndex.Answer answer =
          offsets.find(
              new MessageIndex.Query(
                  topic,
                  field,
                  search.strip(),
                  timeRange.fromMs(),
                  timeRange.toMs(),
                  limit,
                  Optional.empty()));
      if (answer.continuation().isPresent()) {
        return new DeadLetterKeyMatches(List.of());
      }
      found.addAll(answer.messages());
    }
    if (found.size() > limit) {
      return new DeadLetterKeyMatches(List.of());
    }
    return new DeadLetterKeyMatches(
        found.stream().sorted(Comparator.comparing(BrowseCursor::of).reversed()).toList());
  }

  /** Whether the given dead letter is one of these. */
  @Override
  public boolean test(Message message) {
    return messages.stream()
        .anyMatch(it -> it.queueOffset() == message.queueOffset() && it.queue() == message.queue());
  }
}
