package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Looks up messages. Positions increase with the store time, so descending positions yield the
 * newest message first.
 */
record MemoryIndex(MemoryStoreLock storeLock, MemoryContents contents) implements MessageIndex {
  @Override
  public Answer find(Query query) {
    return storeLock.withLock(() -> {
      List<Message> matches = matches(query);
      if (matches.size() <= query.limit()) {
        return new Answer(matches, Optional.empty());
      }
      List<Message> page = matches.subList(0, query.limit());
      return new Answer(page, Optional.of(Bytes.utf8(Long.toString(page.getLast().position()))));
    });
  }

  /** Returns at most {@code limit + 1} matches. The extra match shows that another page follows. */
  private List<Message> matches(Query query) {
    long below = query.continuation().map(Bytes::asUtf8).map(Long::valueOf).orElse(Long.MAX_VALUE);
    NavigableSet<Long> positions =
        contents.index.getOrDefault(
            new MemoryContents.IndexKey(query.topic(), query.field(), query.value()),
            new TreeSet<>());
    return positions.headSet(below, false).descendingSet().stream()
        .map(contents.visible::get)
        .filter(Objects::nonNull)
        .filter(message -> message.storeTimeMs() >= query.fromMs())
        .filter(message -> message.storeTimeMs() <= query.toMs())
        .limit(query.limit() + 1L)
        .toList();
  }
}
