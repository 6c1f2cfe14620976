/**
 * Tiered storage: keeps the messages of any engine in a bucket, and reads them back at the same
 * offsets. Start with {@link io.escrowmq.archive.ArchivedStorage}.
 */
@NullMarked
package io.escrowmq.archive;

import org.jspecify.annotations.NullMarked;
