/**
 * Infrastructure for all features: time and threads, admission control, counters, and the
 * translation of failures into broker exceptions.
 *
 * <p>Pass each change of memory that follows a write to {@code Receipts.follow} or {@code
 * StoreWrites.atomic}, so that it also runs after a missed deadline (ADR 30). Read another shard's
 * tables with {@code PeerShards.tables}, off the event loop, because the read can be a request to
 * another server. An unreadable shard is not an empty one. Poll once for each server, as {@code
 * ForwardCursorWatcher} does: {@code ClusterCostTest} counts the statements.
 */
@NullMarked
package io.escrowmq.broker.runtime;

import org.jspecify.annotations.NullMarked;
