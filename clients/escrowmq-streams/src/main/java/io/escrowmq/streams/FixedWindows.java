package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.internal.KeySlots;
import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.StateSlot;
import org.jspecify.annotations.Nullable;

/**
 * The windows of a {@link WindowGrid}, whose bounds do not depend on the events. Each window's
 * accumulator is stored in a {@link StateSlot} whose numbers are the window's end and start.
 */
record FixedWindows<V>(WindowGrid grid, long graceMs, Aggregator<V, ?> aggregator)
    implements WindowStrategy<V> {

  @Override
  public boolean add(KeySlots key, V value, @Nullable Results changes) {
    boolean accepted = false;
    long timeMs = key.context().timeMs();
    for (WindowGrid.Bounds bounds : grid.containing(timeMs)) {
      StateSlot window = new StateSlot(0, bounds.endMs(), bounds.startMs());
      if (window.first() + graceMs > key.watermark()) {
        byte[] accumulator = aggregator.adder().add(key.state().get(window), value, timeMs);
        key.put(window, accumulator);
        accepted = true;
        if (changes != null) {
          changes.of(TableNode.Span.of(window), accumulator, key.context());
        }
      }
    }
    return accepted;
  }

  @Override
  public long dueMs(KeyState state) {
    return KeySlots.due(state, 0, graceMs);
  }

  @Override
  public void close(KeySlots key, @Nullable Results closed) {
    StateSlot window = requireNonNull(key.state().first(0));
    byte[] result = key.remove(window);
    if (closed != null) {
      closed.at(window.first() - 1, TableNode.Span.of(window), result, key.context());
    }
  }

  @Override
  public long delayMs() {
    return graceMs;
  }
}
