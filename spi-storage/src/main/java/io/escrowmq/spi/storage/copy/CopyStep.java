package io.escrowmq.spi.storage.copy;

/** The steps of a copy, in order. */
public enum CopyStep {
  MESSAGES,
  HOLDS,
  DECISIONS,
  ROWS,
  COMPARISON
}
