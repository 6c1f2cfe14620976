/**
 * The databases of a cluster and the shards that each of them stores: the map, its copies, the
 * checks of each database's identity, and the creation of shards. Start at {@link
 * io.escrowmq.storage.jdbc.placement.DatabaseMapManager}.
 *
 * <p>{@code MapChanger} changes the map. {@code IdentityCheck} and {@code ContactCheck} decide
 * whether a database may be used, with the messages of {@code MapRefusals}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.placement;

import org.jspecify.annotations.NullMarked;
