package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Internal;

/** The steps of a copy, in order. */
@Internal
public enum CopyStep {
  MESSAGES,
  HOLDS,
  DECISIONS,
  ROWS,
  COMPARISON
}
