package io.escrowmq.broker.catalog;

import java.util.Optional;
import java.util.SortedMap;

/**
 * An object of the catalog that at least one shard has.
 *
 * @param common the value that an added shard gets; always empty for a topic
 * @param byShard the value on each shard that has the object
 * @param differs whether the shards disagree. A topic's placement and its numbers of queues are no
 *     difference
 */
public record CatalogObject<V>(
    CatalogKind<V> kind,
    String name,
    Optional<V> common,
    SortedMap<Integer, V> byShard,
    boolean differs) {
  /**
   * Returns the common value if a shard has it, or else that of the first shard with the object.
   */
  public V value() {
    return common
        .filter(it -> byShard.containsValue(it))
        .orElseGet(() -> byShard.values().iterator().next());
  }
}
