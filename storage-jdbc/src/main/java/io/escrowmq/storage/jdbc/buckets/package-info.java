/**
 * The partitions in which messages are stored on PostgreSQL. On other databases, all messages are
 * in one table.
 */
@NullMarked
package io.escrowmq.storage.jdbc.buckets;

import org.jspecify.annotations.NullMarked;
