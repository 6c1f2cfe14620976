/**
 * Copies a store into another store of any engine. {@link io.escrowmq.spi.storage.copy.StoreCopy}
 * fills an empty store, {@link io.escrowmq.spi.storage.copy.StoreComparison} reads both stores and
 * finds the first difference, and {@link io.escrowmq.spi.storage.copy.CopyMark} identifies an
 * unfinished copy.
 */
@NullMarked
package io.escrowmq.spi.storage.copy;

import org.jspecify.annotations.NullMarked;
