package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.storage.Message;
import java.util.Comparator;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A position in a newest-first list of a topic's messages, ordered by store time, then queue, then
 * offset.
 *
 * @param timeMs the store time, in milliseconds since the epoch
 */
record BrowseCursor(long timeMs, int queue, long offset) implements Comparable<BrowseCursor> {

  /** The position at which a list begins. */
  static final BrowseCursor BEFORE_ALL =
      new BrowseCursor(Long.MAX_VALUE - 1, Integer.MAX_VALUE, Long.MAX_VALUE);

  private static final int PARTS = 3;

  private static final Comparator<BrowseCursor> OLDEST_FIRST =
      Comparator.comparingLong(BrowseCursor::timeMs)
          .thenComparingInt(BrowseCursor::queue)
          .thenComparingLong(BrowseCursor::offset);

  static BrowseCursor of(Message message) {
    return new BrowseCursor(message.storeTimeMs(), message.queue(), message.queueOffset());
  }

  /** Parses the output of {@link #text()}. Returns empty for the first page. */
  static Optional<BrowseCursor> parse(@Nullable String text) {
    if (text == null || text.isEmpty()) {
      return Optional.empty();
    }
    String[] parts = text.split("-", PARTS + 1);
    try {
      if (parts.length == PARTS) {
        return Optional.of(
            new BrowseCursor(
                Long.parseLong(parts[0]), Integer.parseInt(parts[1]), Long.parseLong(parts[2])));
      }
    } catch (NumberFormatException _) {
      // Rejected below, like any other invalid text.
    }
    throw MessageRequestValidator.invalid("'cursor' was not issued by this API");
  }

  /** Returns the cursor as text, for the next request. */
  String text() {
    return timeMs + "-" + queue + "-" + offset;
  }

  @Override
  public int compareTo(BrowseCursor other) {
    return OLDEST_FIRST.compare(this, other);
  }
}
