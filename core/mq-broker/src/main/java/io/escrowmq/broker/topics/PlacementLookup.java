package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.Mutation;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The facts about the cluster that a broker's own topic changes need.
 *
 * @param placedElsewhere returns a topic that only other shards have; does not block
 * @param isUnplaced whether this shard's queues of a topic are only readable; does not block
 * @param awaitAdoption waits briefly until the catalog has this broker's row of a topic, because
 *     routes come from the catalog
 * @param refreshCatalog applies the newest catalog, which a single broker creates if necessary
 * @param isKeyElsewhere whether a topic's layout puts a key on another shard; does not block
 */
public record PlacementLookup(
    BooleanSupplier hasPeers,
    Function<String, Optional<TopicConfig>> placedElsewhere,
    Predicate<String> isUnplaced,
    Consumer<String> awaitAdoption,
    Runnable refreshCatalog,
    BiPredicate<String, String> isKeyElsewhere) {
  static final PlacementLookup NONE =
      new PlacementLookup(
          () -> false, _ -> Optional.empty(), _ -> false, _ -> {}, () -> {}, (_, _) -> false);

  List<Mutation> marker(CreationMarker marker, String table, String name) {
    return hasPeers.getAsBoolean() ? List.of(marker.put(table, name)) : List.of();
  }
}
