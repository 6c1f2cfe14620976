package io.escrowmq.spi.storage;

/** The read interfaces of a store. Thread-safe. */
public interface StoreReads {

  /** Visible messages. */
  MessageLog log();

  /** Held messages. */
  Escrow escrow();

  /** Small ordered state: topics, groups, offsets, locks, users. */
  Tables tables();
}
