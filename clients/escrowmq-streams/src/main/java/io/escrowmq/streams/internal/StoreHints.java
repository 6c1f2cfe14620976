package io.escrowmq.streams.internal;

import java.util.HashSet;
import java.util.Set;

/**
 * The SQL compiler adds names to these sets, which change how the runtime treats a topology's
 * stores.
 *
 * @param changelogStores the stores that keep short-lived keys in a changelog ({@code
 *     docs/formats/streams.md}), if they have timers. Such a store cannot be queried, and must keep
 *     the changelog in all later versions
 * @param commutativeStores the stores whose results are the same for any order of their events; see
 *     {@link OrderDependencyAnalyzer}
 * @param preloadedTables the topics of tables whose existing messages precede all events when the
 *     application first reads the topic
 */
public record StoreHints(
    Set<String> changelogStores, Set<String> commutativeStores, Set<String> preloadedTables) {

  /** Implemented by every topology. */
  public interface Provider {
    StoreHints storeHints();
  }

  StoreHints() {
    this(new HashSet<>(), new HashSet<>(), new HashSet<>());
  }

  public static StoreHints of(Object topology) {
    return ((Provider) topology).storeHints();
  }
}
