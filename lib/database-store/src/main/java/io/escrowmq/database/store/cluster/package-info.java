/**
 * Composes one shared store from several databases that fail independently. Start with {@link
 * io.escrowmq.database.store.cluster.ComposedSharedStore}. {@code DatabaseProbe} makes the calls to
 * a database that is down fail at once.
 */
@NullMarked
package io.escrowmq.database.store.cluster;

import org.jspecify.annotations.NullMarked;
