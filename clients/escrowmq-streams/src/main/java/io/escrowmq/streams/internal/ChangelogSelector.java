package io.escrowmq.streams.internal;

import java.util.Set;

/**
 * Implemented by every topology. Lets the SQL compiler choose the stores that keep short-lived keys
 * in a changelog ({@code docs/formats/streams.md}).
 */
public interface ChangelogSelector {
  /**
   * Returns the modifiable set of store names. Only stores with timers get a changelog. A store
   * with a changelog cannot be queried, and must keep the changelog in all later versions.
   */
  Set<String> changelogStores();
}
