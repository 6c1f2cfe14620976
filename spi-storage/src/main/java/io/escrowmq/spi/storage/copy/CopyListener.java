package io.escrowmq.spi.storage.copy;

import io.escrowmq.spi.storage.Internal;

/**
 * Receives the progress of a copy. Called frequently on the copying thread, so implementations
 * should be cheap.
 */
@FunctionalInterface
@Internal
public interface CopyListener {

  /** Total of a step whose size is known only at its end. */
  long UNKNOWN = -1;

  /** A listener that ignores all progress. */
  CopyListener NONE = (step, done, total) -> {};

  /**
   * Reports the progress of a step.
   *
   * @param done the number of messages, holds, decisions or rows processed; in the comparison,
   *     messages and holds together
   * @param total the expected number, or {@link #UNKNOWN}
   */
  void progress(CopyStep step, long done, long total);
}
