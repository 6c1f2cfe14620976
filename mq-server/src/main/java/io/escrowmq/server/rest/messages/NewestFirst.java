package io.escrowmq.server.rest.messages;

import io.escrowmq.spi.protocol.OffsetServices;
import io.escrowmq.spi.protocol.messages.Withheld;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads queues from their ends backwards, the newest message of all first. A page that would take
 * too long ends early and says where; bodies are let go as soon as they were looked at. Blocks.
 *
 * @param <T> what is made of a wanted message
 */
final class NewestFirst<T> {

  /** So little that a search through a million messages leaves the processors to the messages. */
  private static final long MOST_NANOS = TimeUnit.MILLISECONDS.toNanos(30);

  /** However long they take: a server that stalls for a moment must not show an empty page. */
  private static final int LEAST_LOOKED_AT = 64;

  private static final int MOST_IN_ONE_READ = 1024;
  private static final int MOST_AT_FIRST = 64;
  private static final long ENOUGH_BYTES = 1 << 20;

  private final OffsetServices offsets;
  private final TimeSource time;
  private final Predicate<Message> wanted;
  private final Function<Message, T> shown;
  private long scanned;

  /** For one request: which messages belong into the page, and what it has of them. */
  NewestFirst(
      OffsetServices offsets,
      TimeSource time,
      Predicate<Message> wanted,
      Function<Message, T> shown) {
    this.offsets = offsets;
    this.time = time;
    this.wanted = wanted;
    this.shown = shown;
  }

  /**
   * What was found.
   *
   * @param scanned how many messages were looked at
   * @param next where to go on; empty at the end
   */
  record Page<T>(List<T> found, long scanned, Optional<Spot> next) {}

  /**
   * Reads a page.
   *
   * @param after where the last page ended
   * @param limit most messages wanted
   */
  Page<T> read(List<QueueId> queues, Stretch stretch, Optional<Spot> after, int limit) {
    long stopNanos = time.nanos() + MOST_NANOS;
    int first = Math.clamp(2L * limit / Math.max(1, queues.size()), 1, MOST_AT_FIRST);
    PriorityQueue<Tail> tails = new PriorityQueue<>(Comparator.comparing(Tail::spot).reversed());
    for (QueueId queue : queues) {
      Tail tail = new Tail(queue, stretch, after, first);
      if (tail.load()) {
        tails.add(tail);
      }
    }
    List<T> found = new ArrayList<>();
    Optional<Spot> last = Optional.empty();
    while (!tails.isEmpty()) {
      if (found.size() == limit || (scanned >= LEAST_LOOKED_AT && time.nanos() - stopNanos >= 0)) {
        return new Page<>(found, scanned, last);
      }
      Tail newest = tails.remove();
      Seen<T> seen = newest.take();
      scanned++;
      last = Optional.of(seen.spot());
      if (seen.value() != null) {
        found.add(seen.value());
      }
      if (newest.load()) {
        tails.add(newest);
      }
    }
    return new Page<>(found, scanned, Optional.empty());
  }

  /** A message that was looked at; without value if it is not wanted. */
  private record Seen<T>(Spot spot, @Nullable T value) {}

  /** What is left of a queue, read from its end in pieces. */
  private final class Tail {

    private final QueueId queue;
    private final long from;
    private long to;
    private int step;
    private final Deque<Seen<T>> loaded = new ArrayDeque<>();

    Tail(QueueId queue, Stretch stretch, Optional<Spot> after, int step) {
      this.queue = queue;
      this.step = step;
      QueueBounds bounds = offsets.bounds(queue);
      this.from =
          stretch.fromMs() <= 0
              ? bounds.min()
              : Math.max(bounds.min(), offsets.offsetAt(queue, stretch.fromMs(), false));
      long end = bounds.size() == 0 ? bounds.min() : Math.min(bounds.max(), end(stretch.toMs()));
      this.to = after.isEmpty() ? end : Math.min(end, end(after.get()));
    }

    private long end(long lastMs) {
      return lastMs >= Spot.BEFORE_ALL.timeMs()
          ? Long.MAX_VALUE
          : offsets.offsetAt(queue, lastMs + 1, false);
    }

    /** Of the messages of one millisecond those of later queues came before. */
    private long end(Spot after) {
      if (queue.queue() == after.queue()) {
        return after.offset();
      }
      return end(queue.queue() > after.queue() ? after.timeMs() - 1 : after.timeMs());
    }

    /** The newest message that is left. */
    Spot spot() {
      return loaded.getLast().spot();
    }

    Seen<T> take() {
      return loaded.removeLast();
    }

    /** False if nothing is left. */
    boolean load() {
      while (loaded.isEmpty() && to > from) {
        long start = Math.max(from, to - step);
        long bytes = read(start);
        to = start;
        long usualBytes = Math.max(1, bytes / Math.max(1, loaded.size()));
        step = Math.clamp(ENOUGH_BYTES / usualBytes, 1, Math.min(MOST_IN_ONE_READ, 2 * step));
      }
      return !loaded.isEmpty();
    }

    /** In bytes: what is packed may become as much as a search looks at. */
    private static long work(Message message) {
      return (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) == 0
          ? message.size()
          : Math.max(message.size(), SearchText.MOST_BYTES);
    }

    private long read(long start) {
      long bytes = 0;
      long next = start;
      while (next < to) {
        List<Message> messages = offsets.look(queue, next, (int) (to - next));
        if (messages.isEmpty()) {
          // The retention came in between; what it left begins later.
          long first = offsets.bounds(queue).min();
          if (first <= next) {
            return bytes;
          }
          next = first;
        }
        for (Message message : messages) {
          bytes += work(message);
          loaded.addLast(
              new Seen<>(
                  Spot.of(message),
                  Withheld.isShown(message) && wanted.test(message) ? shown.apply(message) : null));
        }
        next = messages.isEmpty() ? next : messages.getLast().queueOffset() + 1;
      }
      return bytes;
    }
  }
}
