/**
 * The operations that need only the bucket, and no store: the check of a bucket, search and export,
 * and the files of backups.
 */
@NullMarked
package io.escrowmq.archive.offline;

import org.jspecify.annotations.NullMarked;
