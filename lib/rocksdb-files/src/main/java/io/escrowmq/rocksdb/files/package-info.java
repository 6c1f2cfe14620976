/**
 * Support code that both RocksDB-based engines share: loading the native library, repairing damage
 * that RocksDB cannot read, and batching many changes into one call. Start with {@link
 * io.escrowmq.rocksdb.files.RecycledRecordRepair}.
 */
@NullMarked
package io.escrowmq.rocksdb.files;

import org.jspecify.annotations.NullMarked;
