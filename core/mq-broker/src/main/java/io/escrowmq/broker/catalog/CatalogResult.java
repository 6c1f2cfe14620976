package io.escrowmq.broker.catalog;

import io.escrowmq.spi.protocol.TopicChanges;
import java.util.List;
import java.util.Map;

/**
 * The result of a change of the catalog.
 *
 * @param applied false if nothing was changed, because a topic would lose too many unread messages
 * @param pendingShards the shards that have not applied the change yet, and will do so by
 *     themselves
 * @param effects the effect on each changed topic, summed over the shards
 */
public record CatalogResult(
    boolean applied,
    long version,
    List<Integer> pendingShards,
    Map<String, TopicChanges.Effect> effects) {}
