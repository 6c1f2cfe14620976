package io.escrowmq.rocksdb.files;

/** Visits rows in key order. */
@FunctionalInterface
public interface RowVisitor {

  /** Visits a row; returns false to end the scan. */
  boolean row(byte[] key, byte[] value);
}
