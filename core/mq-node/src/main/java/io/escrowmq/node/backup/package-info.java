/**
 * Backups of a running node's store, and stores made of them.
 *
 * <p>Start at {@link io.escrowmq.node.backup.Backups}, which a server has one of: it makes one
 * backup at a time, in a folder of its own, out of what the engine gives ({@link
 * io.escrowmq.spi.storage.Snapshots}). {@link io.escrowmq.node.backup.BackupRestore} makes a store
 * of any engine from such a folder. What is in one is said by {@code BackupManifest}.
 */
@NullMarked
package io.escrowmq.node.backup;

import org.jspecify.annotations.NullMarked;
