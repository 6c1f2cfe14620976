package io.escrowmq.broker.offsets;

import io.escrowmq.broker.offsets.MessageLease.State;
import io.escrowmq.broker.offsets.MessageLease.Traits;
import org.jspecify.annotations.Nullable;

/**
 * A recorded message that is about to be delivered.
 *
 * @param attempt the number of attempts that the message has used
 * @param expired the state in which the last lease has expired; null if no new attempt begins
 */
public record RedeliveryCandidate(
    long offset, int attempt, @Nullable State expired, Traits traits) {

  public RedeliveryCandidate(long offset, int attempt, Traits traits) {
    this(offset, attempt, null, traits);
  }

  /**
   * @param reader the id of the requesting consumer; a holder that asks again has not crashed
   */
  static RedeliveryCandidate afterExpiry(long offset, MessageLease lease, String reader) {
    Traits traits = lease.traitsOf(offset);
    if (lease.reader().isEmpty() || !lease.state().isRunning()) {
      return new RedeliveryCandidate(
          offset, lease.attemptsAfterExpiry(offset), lease.state(), traits);
    }
    if (lease.reader().equals(reader)) {
      return new RedeliveryCandidate(offset, lease.attempts().getOrDefault(offset, 0), traits);
    }
    int crashes =
        lease.state() == State.ALONE
            ? MessageLease.CRASHES_BEFORE_ALONE + 1
            : Math.max(
                traits.crashes(),
                Math.min(traits.crashes() + 1, MessageLease.CRASHES_BEFORE_ALONE));
    return new RedeliveryCandidate(
        offset, lease.attemptsAfterExpiry(offset), new Traits(traits.key(), crashes));
  }

  /** Whether the consumer must run no other message beside this one. */
  public boolean runsAlone() {
    return traits.crashes() >= MessageLease.CRASHES_BEFORE_ALONE;
  }

  /**
   * Whether the message needs a response of its own, so that a message that crashes its consumer
   * does not use up the attempts of others. Most crashes have other causes, so a first retry stays
   * in its batch unless it is the last one. A last retry also comes alone after a reported failure,
   * because a consumer may report its whole batch.
   */
  public boolean needsIsolation(int maxRetries) {
    boolean lastRetry = expired != null && attempt > 0 && attempt >= maxRetries;
    return lastRetry || (expired == State.DELIVERED && attempt >= 2) || runsAlone();
  }
}
