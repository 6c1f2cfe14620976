package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.storage.commitlog.log.FramePlan;
import java.util.List;

/**
 * The codes with which outcomes are recorded in frames. The codes are persisted and must never
 * change. Stateless.
 */
final class OutcomeCodes {

  /** The record changed the store. */
  static final int APPLIED = 1;

  /** The record had nothing to change. */
  static final int NO_EFFECT = 2;

  private OutcomeCodes() {}

  /**
   * Adds the outcome {@code APPLIED} for each consecutive precondition from index {@code from} on,
   * and returns the index of the first mutation after those preconditions.
   */
  static int skipPreconditions(List<Mutation> mutations, int from, List<Outcome> outcomes) {
    int next = from;
    while (next < mutations.size() && FramePlan.isPrecondition(mutations.get(next))) {
      outcomes.add(Outcome.APPLIED);
      next++;
    }
    return next;
  }
}
