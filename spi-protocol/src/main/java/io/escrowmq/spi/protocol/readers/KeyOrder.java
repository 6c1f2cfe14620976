package io.escrowmq.spi.protocol.readers;

/** The messages of a queue that a consumer processes one after another. */
public enum KeyOrder {
  NONE,
  /** Those with the same ordering key. */
  KEY,
  /** Those with the same ordering key, and all that have none. */
  KEY_OR_QUEUE
}
