package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Slot;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Windows whose bounds do not depend on the events. Each slot is identified by a window's end and start.
 */
record FixedWindows<V>(WindowRules rules, Fold<V, ?> fold) implements WindowKeeper<V> {

  @Override
  public boolean add(Slots key, V value, @Nullable Results changes) {
    boolean taken = false;
    long timeMs = key.work().timeMs();
    for (Slot window : rules.around(timeMs)) {
      if (window.first() + rules.graceMs() > key.watermark()) {
        byte[] sofar = fold.adder().add(key.state().get(window), value, timeMs);
        key.put(window, sofar);
        taken = true;
        if (changes != null) {
          changes.of(span(window), sofar, key.work());
        }
      }
    }
    return taken;
  }

  private static TableNode.Span span(Slot window) {
    return new TableNode.Span(window.second(), window.first());
  }

  @Override
  public long dueMs(KeyState state) {
    return Slots.due(state, 0, rules.graceMs());
  }

  @Override
  public void close(Slots key, @Nullable Results closed) {
    Slot window = requireNonNull(key.state().first(0));
    byte[] result = key.remove(window);
    if (closed != null) {
      closed.at(window.first() - 1, span(window), result, key.work());
    }
  }

  @Override
  public Map<TableNode.Span, byte[]> open(KeyState state) {
    Map<TableNode.Span, byte[]> open = new LinkedHashMap<>();
    state.group(0).forEach((window, sofar) -> open.put(span(window), sofar));
    return open;
  }

  @Override
  public long delayMs() {
    return rules.graceMs();
  }
}
