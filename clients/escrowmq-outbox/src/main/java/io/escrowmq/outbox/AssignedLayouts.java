package io.escrowmq.outbox;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * For each topic, the layout by which its assigned rows have got their brokers. Rows of one key
 * have one broker while their layouts are equal. Pure logic; not thread-safe.
 */
final class AssignedLayouts {
  /** Differs from the layout of every route. */
  private static final String UNKNOWN = "";

  private final Map<String, String> layouts = new HashMap<>();
  private int changes;

  /** Returns the text that is stored with an assignment. */
  static String textOf(int version, int queuesHash) {
    return "layout " + version + " " + Integer.toHexString(queuesHash);
  }

  /**
   * Takes the layout of a row that an earlier epoch has assigned.
   *
   * @param layout null if a relay of an earlier release has assigned the row
   */
  void onStored(String topic, @Nullable String layout) {
    layouts.merge(
        topic, layout == null ? UNKNOWN : layout, (known, it) -> known.equals(it) ? it : UNKNOWN);
  }

  /** Takes a topic's current layout. Another layout than before counts as a change. */
  void onRouted(String topic, String layout) {
    String known = layouts.put(topic, layout);
    if (known != null && !known.equals(layout)) {
      changes++;
    }
  }

  /** Makes the topic's next route a change, because its rows could not be checked. */
  void onUnchecked(String topic) {
    layouts.put(topic, UNKNOWN);
  }

  /** Returns how often the assigned rows have needed a check. */
  int changes() {
    return changes;
  }
}
