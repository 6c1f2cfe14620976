package io.escrowmq.streams.runtime.responses;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The fetched events of one queue. Index 0 is the first event that has not been dropped. Offsets
 * have gaps in a compacted topic. Not thread-safe.
 */
public final class FetchBuffer {
  /** The heap overhead of the objects around the events of one response. */
  private static final int PAGE_OVERHEAD_BYTES = 128;

  private static final int CHUNK_EVENTS = 512;
  private static final int MAX_READ_AHEAD_EVENTS = 2_048;

  /**
   * Limits decoding in advance to an eighth of the buffered events, because decoded values take
   * more memory than their bodies.
   */
  private static final int READ_AHEAD_DIVISOR = 8;

  private static final int MAX_READ_AHEAD_EVENT_BYTES = 4 << 10;

  /** The events of each fetch response, by the running number of the response's first event. */
  private final NavigableMap<Long, FetchedPage> pages = new TreeMap<>();

  private long added;
  private long dropped;
  private long end;
  private long sizeBytes;

  /** The most recently used response, which usually also contains the next event. */
  private @Nullable FetchedPage current;

  /**
   * The most recently decoded event. It is cached because each event is read at least twice: to
   * find its arrival time, and to process it.
   */
  private ReadEvents.@Nullable Event decoded;

  private long decodedNumber;

  private final Deque<ReadAheadChunk> chunks = new ArrayDeque<>();

  /**
   * The events of one response.
   *
   * @param skipped for each event, the number of offsets before it in this response that compaction
   *     has removed; empty if there are none
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record FetchedPage(
      long firstNumber, long fromOffset, PackedEvents events, long[] skipped) {
    long endNumber() {
      return firstNumber + events.count();
    }

    long offsetOf(long number) {
      int index = (int) (number - firstNumber);
      return fromOffset + index + (skipped.length == 0 ? 0 : skipped[index]);
    }

    long sizeBytes() {
      return events.sizeBytes() + (long) Long.BYTES * skipped.length + PAGE_OVERHEAD_BYTES;
    }
  }

  /** Creates an empty buffer for the events at or after the given offset. */
  public FetchBuffer(long from) {
    end = from;
  }

  /** Returns the offset after the last buffered event. */
  public long end() {
    return end;
  }

  public int count() {
    return (int) (added - dropped);
  }

  public long sizeBytes() {
    return sizeBytes;
  }

  public void add(ReadEvents.Page page) {
    if (page.events().count() == 0) {
      return;
    }
    long[] skipped = new long[page.gaps().isEmpty() ? 0 : page.events().count()];
    page.gaps().forEach(gap -> skipped[gap.index()] = gap.length());
    for (int i = 1; i < skipped.length; i++) {
      skipped[i] += skipped[i - 1];
    }
    FetchedPage fetched = new FetchedPage(added, end, page.events(), skipped);
    pages.put(added, fetched);
    added = fetched.endNumber();
    end = fetched.offsetOf(added - 1) + 1;
    sizeBytes += fetched.sizeBytes();
  }

  public ReadEvents.Event get(int index) {
    long number = dropped + index;
    if (decoded == null || number != decodedNumber) {
      FetchedPage fetched = pageOf(number);
      decoded = fetched.events().get((int) (number - fetched.firstNumber()));
      decodedNumber = number;
    }
    return decoded;
  }

  /**
   * Returns an event's value if another thread has already decoded it, and otherwise null. If many
   * events are buffered, also asks the executor to decode the next events in advance.
   */
  public @Nullable Object decodedAhead(
      int index, Function<byte[], Object> decoder, Executor executor) {
    long number = dropped + index;
    while (!chunks.isEmpty() && chunks.element().endNumber <= number) {
      chunks.remove();
    }
    long next = chunks.isEmpty() ? number : chunks.getLast().endNumber;
    if (next + CHUNK_EVENTS
        <= number + Math.min(MAX_READ_AHEAD_EVENTS, (added - number) / READ_AHEAD_DIVISOR)) {
      addChunk(next, decoder, executor);
    }
    ReadAheadChunk first = chunks.peek();
    // The event precedes the first chunk if its batch is being rerun.
    return first == null || number < first.firstNumber ? null : first.take(number);
  }

  private void addChunk(long firstNumber, Function<byte[], Object> decoder, Executor executor) {
    FetchedPage fetched = requireNonNull(pages.floorEntry(firstNumber)).getValue();
    ReadAheadChunk chunk =
        new ReadAheadChunk(
            firstNumber, (int) Math.min(CHUNK_EVENTS, fetched.endNumber() - firstNumber));
    chunks.add(chunk);
    if (fetched.sizeBytes() / fetched.events().count() <= MAX_READ_AHEAD_EVENT_BYTES) {
      executor.execute(() ->
          chunk.decode(fetched.events(), (int) (firstNumber - fetched.firstNumber()), decoder));
    }
  }

  public long offsetOf(int index) {
    return pageOf(dropped + index).offsetOf(dropped + index);
  }

  private FetchedPage pageOf(long number) {
    if (current == null || number < current.firstNumber() || number >= current.endNumber()) {
      current = requireNonNull(pages.floorEntry(number)).getValue();
    }
    return current;
  }

  public void dropFirst(int count) {
    dropped += count;
    while (!pages.isEmpty() && pages.firstEntry().getValue().endNumber() <= dropped) {
      sizeBytes -= pages.pollFirstEntry().getValue().sizeBytes();
      current = null;
      decoded = null;
    }
  }
}
