package io.escrowmq.light.internal;

import java.util.concurrent.CompletableFuture;

/** Delays a subscription's commits and acknowledgements until a checkpoint covers them. */
@FunctionalInterface
public interface ProgressGate {

  /** The gate of a subscription without checkpoints. */
  ProgressGate NONE = (broker, urgent) -> CompletableFuture.completedFuture(true);

  /**
   * Returns whether the broker has accepted a checkpoint that began after this call. Does not
   * block.
   *
   * @param urgent true when a queue is acquired or released; false to wait for the next periodic
   *     checkpoint
   */
  CompletableFuture<Boolean> nextCheckpoint(String broker, boolean urgent);

  /** Like an urgent {@link #nextCheckpoint}, because messages wait for an acknowledgement. */
  default CompletableFuture<Boolean> promptCheckpoint(String broker) {
    return nextCheckpoint(broker, true);
  }
}
