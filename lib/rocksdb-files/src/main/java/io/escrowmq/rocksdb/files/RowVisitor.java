package io.escrowmq.rocksdb.files;

/** Sees rows in key order. */
@FunctionalInterface
public interface RowVisitor {

  /** A row; false ends the visit. */
  boolean row(byte[] key, byte[] value);
}
