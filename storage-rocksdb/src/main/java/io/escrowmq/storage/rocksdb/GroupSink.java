package io.escrowmq.storage.rocksdb;

import org.rocksdb.RocksDBException;

/** Receives the RocksDB write of each group commit. Confined to one thread. */
@FunctionalInterface
interface GroupSink {

  /**
   * Applies a group, serialized as a RocksDB write batch, atomically, and syncs it if requested.
   */
  void write(byte[] serialized, boolean sync) throws RocksDBException;
}
