package io.escrowmq.streams.runtime.responses;

import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive events that another thread decodes in advance. That thread decodes from the last
 * event backward, while the task runner reads from the first event forward. The task runner never
 * waits: it decodes an event itself if the value is not ready.
 */
final class ReadAheadChunk {

  final long firstNumber;
  final long endNumber;
  private final AtomicReferenceArray<Object> values;
  private final AtomicInteger reachedIndex = new AtomicInteger(-1);

  ReadAheadChunk(long firstNumber, int count) {
    this.firstNumber = firstNumber;
    this.endNumber = firstNumber + count;
    this.values = new AtomicReferenceArray<>(count);
  }

  /**
   * Decodes the chunk's bodies, skipping compressed ones. {@code from} is the index of the chunk's
   * first event in {@code events}.
   */
  void decode(PackedEvents events, int from, Function<byte[], Object> decoder) {
    for (int i = values.length() - 1; i > reachedIndex.get(); i--) {
      ReadEvents.Event event = events.get(from + i);
      try {
        if (!event.isOmitted() && !BodyDecompressor.isCompressed(event.systemFlag())) {
          values.lazySet(i, decoder.apply(event.body()));
        }
      } catch (RuntimeException e) {
        // The task runner decodes this event again, and handles the failure in order.
        return;
      }
    }
  }

  /** Returns the value of an event of this chunk, or null if the value is not ready. */
  @Nullable Object take(long number) {
    int index = (int) (number - firstNumber);
    reachedIndex.lazySet(index);
    return values.get(index);
  }
}
