/**
 * The commands for the archive in object storage. Start with {@link
 * io.escrowmq.commandline.archive.ArchiveCommand}.
 */
@NullMarked
package io.escrowmq.commandline.archive;

import org.jspecify.annotations.NullMarked;
