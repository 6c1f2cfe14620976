package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.streams.runtime.KeyState;
import io.escrowmq.streams.runtime.Slot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Session windows. Each slot is identified by the times of a session's last and first event.
 */
record SessionWindows<V>(WindowRules rules, Fold<V, ?> fold) implements WindowKeeper<V> {

  @Override
  public boolean add(Slots key, V value, @Nullable Results changes) {
    long timeMs = key.work().timeMs();
    // Sessions are more than one gap apart, so an event touches at most two.
    List<Slot> touched =
        key
            .state()
            .between(Slot.before(0, timeMs - rules.sizeMs()), Slot.behind(0, Long.MAX_VALUE))
            .keySet()
            .stream()
            .limit(2)
            .filter(it -> it.second() <= timeMs + rules.sizeMs())
            .toList();
    // Unless an open session starts before the event, the event might belong to a closed session.
    if (timeMs + rules.graceMs() < key.watermark()
        && (touched.isEmpty() || touched.get(0).second() > timeMs)) {
      return false;
    }
    long startMs = touched.isEmpty() ? timeMs : Math.min(timeMs, touched.get(0).second());
    long endMs =
        touched.isEmpty() ? timeMs : Math.max(timeMs, touched.get(touched.size() - 1).first());
    Slot session = new Slot(0, endMs, startMs);
    List<byte[]> parts = new ArrayList<>(touched.stream().map(key::remove).toList());
    parts.add(
        (int) touched.stream().filter(it -> it.second() <= timeMs).count(),
        fold.adder().add(null, value, timeMs));
    byte[] sofar = fold.merged(parts);
    key.put(session, sofar);
    if (changes != null) {
      touched.stream()
          .filter(it -> !it.equals(session))
          .forEach(it -> changes.of(span(it), null, key.work()));
      changes.of(span(session), sofar, key.work());
    }
    return true;
  }

  private static TableNode.Span span(Slot session) {
    return new TableNode.Span(session.second(), session.first());
  }

  @Override
  public long dueMs(KeyState state) {
    return Slots.due(state, 0, delayMs() + 1);
  }

  @Override
  public void close(Slots key, @Nullable Results closed) {
    Slot session = requireNonNull(key.state().first(0));
    byte[] result = key.remove(session);
    if (closed != null) {
      closed.at(session.first(), span(session), result, key.work());
    }
  }

  @Override
  public Map<TableNode.Span, byte[]> open(KeyState state) {
    Map<TableNode.Span, byte[]> open = new LinkedHashMap<>();
    state.group(0).forEach((session, sofar) -> open.put(span(session), sofar));
    return open;
  }

  @Override
  public long delayMs() {
    return rules.sizeMs() + rules.graceMs();
  }
}
