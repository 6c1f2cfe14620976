/**
 * The storage SPI, which defines everything that the broker needs from a store, independent of the
 * implementation.
 *
 * <p>Start at {@link io.escrowmq.spi.storage.Storage}. The only way to modify a store is {@link
 * io.escrowmq.spi.storage.Storage#write(WriteBatch)}, and the sealed interface {@link
 * io.escrowmq.spi.storage.Mutation} defines the contents of a batch. Messages are {@link
 * io.escrowmq.spi.storage.Message} flyweights over one canonical record layout ({@link
 * io.escrowmq.spi.storage.MessageFormat}). An engine registers a {@link
 * io.escrowmq.spi.storage.StorageProvider} and must pass the contract kit.
 */
@NullMarked
package io.escrowmq.spi.storage;

import org.jspecify.annotations.NullMarked;
