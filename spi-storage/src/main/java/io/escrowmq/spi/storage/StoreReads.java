package io.escrowmq.spi.storage;

/** The read interfaces of a store. Thread-safe. */
public interface StoreReads {

  /** Visible messages. */
  MessageLog log();

  /** Held messages. */
  Escrow escrow();

  /** Ordered key-value tables for small state: topics, groups, offsets, locks, users. */
  Tables tables();
}
