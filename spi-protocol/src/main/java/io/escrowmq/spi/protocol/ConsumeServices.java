package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.QueueId;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/** Pulling and popping messages, and locks for orderly consumption. */
public interface ConsumeServices {

  /**
   * Reads messages, or waits until messages are available. May block for I/O before returning, so
   * call this method on a virtual thread; the wait itself occupies no thread. The stage may
   * complete on any thread.
   */
  CompletionStage<PullAnswer> pull(PullRequest request);

  /**
   * Like {@link #pull}, for a consumer that unpacks record batches. The response may contain their
   * envelopes, as {@link io.escrowmq.spi.storage.MessageLog#readRecordBatches} returns them.
   */
  default CompletionStage<PullAnswer> pullRecordBatches(PullRequest request) {
    return pull(request);
  }

  /**
   * Records a reader's position, and its failed, returned and long-running messages. Blocks until
   * the changes are durable.
   */
  default ProgressReport.Result report(ProgressReport report) {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "this server takes no progress reports",
        "Send the request to a broker.");
  }

  /**
   * Locks queues for one client of a group, or renews the client's locks. A lock lasts 60 s.
   *
   * @return the queues that the client has locked after this call
   */
  Set<QueueId> lock(String consumerGroup, String clientId, Collection<QueueId> queues);

  /** Releases locks. Queues locked by other clients are not affected. */
  void unlock(String consumerGroup, String clientId, Collection<QueueId> queues);

  /** Returns the services for POP consumers, which own no queues and acknowledge each message. */
  PopServices popping();

  /**
   * Returns the service that avoids duplicates when a rebalance moves a queue to another consumer.
   */
  QueueHandover handover();
}
