package io.escrowmq.storage.commitlog.views;

/** Receives rows for the database. */
interface RowSink {

  /** The value of a key-only row. */
  byte[] EMPTY_VALUE = new byte[0];

  void put(ViewFamily family, byte[] key, byte[] value);

  /** Puts a row without a value. */
  default void putKey(ViewFamily family, byte[] key) {
    put(family, key, EMPTY_VALUE);
  }
}
