package io.escrowmq.streams;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Work;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Keeps the windows of one kind in the slots of their keys. Stateless. */
interface WindowKeeper<V> {
  /** Hears what a window has; null if it is gone. */
  interface Results {
    void of(TableNode.Span window, byte @Nullable [] sofar, Work work);

    /** With the event time of the result. */
    default void at(long timeMs, TableNode.Span window, byte[] sofar, Work work) {
      work.at(timeMs, sofar, (bytes, it) -> of(window, bytes, it));
    }
  }

  /** Adds an event, and tells the changes to whoever wants them; false if it is late. */
  boolean add(Slots key, V value, @Nullable Results changes);

  /** The watermark at which the next thing is due. */
  long dueMs(KeyState state);

  /** Does that, and tells the final result to whoever wants it. */
  void close(Slots key, @Nullable Results closed);

  /** The windows that can be looked up. */
  Map<TableNode.Span, byte[]> open(KeyState state);

  /** How far a result may lie behind the watermark. */
  long delayMs();
}
