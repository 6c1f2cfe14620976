package io.escrowmq.broker.pop;

import io.escrowmq.broker.offsets.DeliveryOrder;
import io.escrowmq.broker.offsets.KeyHashes;
import io.escrowmq.broker.offsets.MessageLease;
import io.escrowmq.broker.offsets.PopQueueState;
import io.escrowmq.broker.offsets.RedeliveryCandidate;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.TimeSource;
import java.util.List;

/**
 * Writes the dead letters of the given-up messages for which a full store had no room. Such a
 * message has a lease under {@linkplain KeyHashes#ofGivenUp a key of its own}, and is never
 * delivered. Used within one round of its queue.
 */
final class PostponedLetters {

  /** The time until a dead letter is tried again, if the store has no room for it. */
  static final long RETRY_MS = 10_000;

  private final PopQueue.Round round;
  private final RedeliveryReader redeliveries;
  private final TimeSource time;

  PostponedLetters(PopQueue.Round round, RedeliveryReader redeliveries, TimeSource time) {
    this.round = round;
    this.redeliveries = redeliveries;
    this.time = time;
  }

  /** Writes or postpones the due letters. Returns false if the round had no room for all. */
  boolean write(PopQueueState state) {
    DeliveryOrder order = new DeliveryOrder(state, time.steadyMs());
    List<MessageLease> due = order.expiredGivenUp();
    for (MessageLease lease : due) {
      if (!round.hasRoom()) {
        return false;
      }
      write(order, lease);
    }
    return true;
  }

  private void write(DeliveryOrder order, MessageLease lease) {
    PopQueueState state = order.state();
    long offset = lease.attempts().firstKey();
    var last = new RedeliveryCandidate(offset, state.attemptOf(offset), lease.traitsOf(offset));
    ConsumerFailure failure = order.failureOf(offset, last.traits().key());
    try {
      round.apply(
          state, redeliveries.deadLetter(state, last, failure, redeliveries.maxRetries(), false));
    } catch (BrokerException e) {
      if (e.code() != ErrorCode.STORE_FULL) {
        throw e;
      }
      state.renew(lease, time.nowMs() + RETRY_MS, order.nowMs() + RETRY_MS, lease.state());
    }
  }
}
