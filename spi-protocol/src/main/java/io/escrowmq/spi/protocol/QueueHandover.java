package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.QueueId;
import java.util.concurrent.CompletionStage;

/**
 * Coordinates the handover of queues during a rebalance. A queue's new owner starts at the group's
 * committed offset; reading that offset before the previous owner's final commit would cause
 * duplicates. The new owner's offset query is therefore delayed briefly.
 *
 * <p>Thread-safe and non-blocking. Broadcast consumers and clients that are not group members are
 * not delayed.
 */
public interface QueueHandover {

  /**
   * Records that a consumer has started a rebalance by querying the group's member list. Any later
   * commit by that member may be its final commit for a queue.
   */
  void shares(String consumerGroup, String clientId);

  /** Records that a client committed an offset of the queue explicitly, not as part of a pull. */
  void committed(String consumerGroup, String clientId, QueueId queue);

  /**
   * Called when a client queries its start offset in a queue. The client becomes the queue's owner
   * when the stage completes.
   *
   * @return a stage that always completes normally: when the previous owner has committed or left,
   *     immediately if there is no previous owner, and at the latest two seconds after the
   *     membership changed
   */
  CompletionStage<Void> turn(String consumerGroup, String clientId, QueueId queue);
}
