/**
 * Backups of a running node's store, and restores from them.
 *
 * <p>Start at {@link io.escrowmq.node.backup.BackupManager}, of which a server has one instance. It
 * makes one backup at a time, each in its own folder, from the engine's {@link
 * io.escrowmq.spi.storage.Snapshots}. {@link io.escrowmq.node.backup.BackupRestore} creates a store
 * of any engine from such a folder. {@code BackupManifest} describes a folder's contents.
 */
@NullMarked
package io.escrowmq.node.backup;

import org.jspecify.annotations.NullMarked;
