/**
 * The storage SPI, which defines everything that the broker needs from a store, independent of the
 * implementation.
 *
 * <p>An engine implements these types, and must pass the contract kit:
 *
 * <ul>
 *   <li>{@link io.escrowmq.spi.storage.StorageProvider}, which the server finds, and which opens a
 *       {@link io.escrowmq.spi.storage.Storage};
 *   <li>the parts of a store: {@link io.escrowmq.spi.storage.MessageLog}, {@link
 *       io.escrowmq.spi.storage.Escrow}, {@link io.escrowmq.spi.storage.Tables}, {@link
 *       io.escrowmq.spi.storage.MessageIndex}, {@link io.escrowmq.spi.storage.Maintenance} and
 *       {@link io.escrowmq.spi.storage.Ownership}, for which {@link
 *       io.escrowmq.spi.storage.TableOwnership} usually suffices;
 *   <li>optionally {@link io.escrowmq.spi.storage.Snapshots} for backups of a running store, and
 *       {@link io.escrowmq.spi.storage.SharedStore} for several servers.
 * </ul>
 *
 * <p>An engine needs no type that is marked {@link io.escrowmq.spi.storage.Internal}.
 *
 * <p>The only way to modify a store is {@link io.escrowmq.spi.storage.Storage#write(WriteBatch)},
 * and the sealed interface {@link io.escrowmq.spi.storage.Mutation} defines the contents of a
 * batch. Messages are {@link io.escrowmq.spi.storage.Message} flyweights over one canonical record
 * layout ({@link io.escrowmq.spi.storage.MessageFormat}).
 */
@NullMarked
package io.escrowmq.spi.storage;

import org.jspecify.annotations.NullMarked;
