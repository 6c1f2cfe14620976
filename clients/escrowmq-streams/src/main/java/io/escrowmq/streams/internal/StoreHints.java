package io.escrowmq.streams.internal;

import java.util.Set;

/**
 * Implemented by every topology. The SQL compiler adds names to these sets, which change how the
 * runtime treats stores.
 */
public interface StoreHints {
  /**
   * The stores that keep short-lived keys in a changelog ({@code docs/formats/streams.md}), if they
   * have timers. Such a store cannot be queried, and must keep the changelog in all later versions.
   */
  Set<String> changelogStores();

  /**
   * The stores whose results are the same for any order of their events; see {@link ArrivalOrder}.
   */
  Set<String> commutativeStores();

  /**
   * The topics of tables whose existing messages precede all events when the application first
   * reads the topic.
   */
  Set<String> preloadedTables();
}
