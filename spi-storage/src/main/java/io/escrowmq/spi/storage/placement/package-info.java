/**
 * The location of a shared store's shards, and the changes with which an operator scales the store.
 * These are the values of {@code StorePlacement}.
 *
 * <p>A new change of the shard map needs a {@code PlacementChange}, a pure method of {@code
 * PlacementPlanner} in {@code storage-raft} or a method of {@code MapChanger} in {@code
 * storage-jdbc}, a {@code PlacementRequest.Kind} in {@code mq-server}, and a method of {@code
 * PlacementChangeRunner} in {@code command-line}.
 */
@NullMarked
package io.escrowmq.spi.storage.placement;

import org.jspecify.annotations.NullMarked;
