package io.escrowmq.streams.internal;

import java.util.Set;

/**
 * Implemented by every topology. The SQL compiler adds store names to these sets, which let the
 * runtime do less work.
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
}
