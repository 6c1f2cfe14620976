package io.escrowmq.streams.internal;

import java.util.HashSet;
import java.util.Set;

/**
 * Internal options for a topology's stores, each given as the set of names to which it applies.
 * Only the SQL compiler sets them.
 *
 * @param changelogStores the stores that keep short-lived keys in a changelog ({@code
 *     docs/internals/formats/streams.md}), if they have timers. Such a store cannot be queried, and
 *     must keep the changelog in all later versions
 * @param commutativeStores the stores whose results are the same for any order of their events; see
 *     {@link OrderDependencyAnalyzer}
 * @param arrivalExpiryStores the tables that keep the key of an old event for a whole lifetime; see
 *     {@link KeyExpiry}
 * @param preloadedTables the topics of tables that are loaded first: the messages that exist at the
 *     application's first read are processed before all stream events
 * @param tableLoads the stores that need all messages of a table, even if a later version adds them
 */
public record StoreHints(
    Set<String> changelogStores,
    Set<String> commutativeStores,
    Set<String> arrivalExpiryStores,
    Set<String> preloadedTables,
    TableLoads tableLoads) {

  /** Implemented by every topology. */
  public interface Provider {
    StoreHints storeHints();
  }

  StoreHints() {
    this(new HashSet<>(), new HashSet<>(), new HashSet<>(), new HashSet<>(), new TableLoads());
  }

  public static StoreHints of(Object topology) {
    return ((Provider) topology).storeHints();
  }
}
