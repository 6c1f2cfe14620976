/**
 * Care for what RocksDB leaves to its users: its native part, damage that it cannot read, and many
 * changes in one call. Both engines that embed it begin here. Start with {@link
 * io.escrowmq.rocksdb.files.EndlessRecords}.
 */
@NullMarked
package io.escrowmq.rocksdb.files;

import org.jspecify.annotations.NullMarked;
