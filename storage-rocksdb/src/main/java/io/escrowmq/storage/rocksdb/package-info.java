/**
 * The engine {@code rocksdb}, which stores all data in one embedded RocksDB database.
 *
 * <p>Start at {@link io.escrowmq.storage.rocksdb.RocksDbRuntime}, which assembles the components. A
 * write passes through {@link io.escrowmq.storage.rocksdb.RocksDbBatchSubmitter}, which checks and
 * copies it on the caller's thread, to the single thread of {@link
 * io.escrowmq.storage.rocksdb.GroupCommitter}. That thread evaluates batches in order with {@link
 * io.escrowmq.storage.rocksdb.MutationApplier}, collects their changes in a {@link
 * io.escrowmq.rocksdb.files.BatchBuffer}, and passes RocksDB one serialized batch per group, synced
 * as the durability requires. Readers access only the database ({@link
 * io.escrowmq.storage.rocksdb.RocksDbDatabase}, the sole owner of native objects), so they see each
 * group entirely or not at all. Messages are stored in buckets ({@link
 * io.escrowmq.storage.rocksdb.MessageBucket}), one column family each, which {@link
 * io.escrowmq.storage.rocksdb.BucketRetention} drops as a whole. The key layouts are in {@code
 * docs/internals/formats/rocksdb.md}.
 */
@NullMarked
package io.escrowmq.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
