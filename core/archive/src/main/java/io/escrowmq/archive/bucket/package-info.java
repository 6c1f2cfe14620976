/**
 * The object store of an archive. Start with {@link io.escrowmq.archive.bucket.Bucket}; this
 * package implements it on a directory.
 */
@NullMarked
package io.escrowmq.archive.bucket;

import org.jspecify.annotations.NullMarked;
