package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Slot;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Trailing windows: one window for each time at which a key has events. One slot aggregates the events of a millisecond and is kept while an open window needs it; a second slot marks the window that ends at that millisecond as open.
 */
record TrailingWindows<V>(WindowRules rules, Fold<V, ?> fold) implements WindowKeeper<V> {
  private static final int EVENTS = 0;
  private static final int OPEN = 1;
  private static final byte[] NOTHING = {};

  @Override
  public boolean add(Slots key, V value, @Nullable Results changes) {
    long timeMs = key.work().timeMs();
    if (timeMs + rules.graceMs() < key.watermark()) {
      return false;
    }
    Slot own = new Slot(EVENTS, timeMs, 0);
    key.put(own, fold.adder().add(key.state().get(own), value, timeMs));
    key.put(new Slot(OPEN, timeMs, 0), NOTHING);
    if (changes != null) {
      for (Slot later :
          key.state().between(own, Slot.behind(EVENTS, timeMs + rules.sizeMs() - 1)).keySet()) {
        changes.at(later.first(), span(later), windowOf(key.state(), later), key.work());
      }
    }
    return true;
  }

  private TableNode.Span span(Slot last) {
    return new TableNode.Span(last.first() - rules.sizeMs(), last.first());
  }

  private byte[] windowOf(KeyState state, Slot last) {
    return fold.merged(
        state
            .between(
                Slot.before(EVENTS, last.first() - rules.sizeMs() + 1),
                Slot.behind(EVENTS, last.first()))
            .values());
  }

  @Override
  public long dueMs(KeyState state) {
    return Math.min(closesMs(state), Slots.due(state, EVENTS, rules.sizeMs() + rules.graceMs()));
  }

  private long closesMs(KeyState state) {
    return Slots.due(state, OPEN, rules.graceMs() + 1);
  }

  @Override
  public void close(Slots key, @Nullable Results closed) {
    boolean closes = closesMs(key.state()) == dueMs(key.state());
    Slot first = requireNonNull(key.state().first(closes ? OPEN : EVENTS));
    key.put(first, null);
    if (closes && closed != null) {
      closed.at(first.first(), span(first), windowOf(key.state(), first), key.work());
    }
  }

  @Override
  public Map<TableNode.Span, byte[]> open(KeyState state) {
    Map<TableNode.Span, byte[]> open = new LinkedHashMap<>();
    state.group(OPEN).keySet().forEach(last -> open.put(span(last), windowOf(state, last)));
    return open;
  }

  @Override
  public long delayMs() {
    return rules.graceMs();
  }
}
