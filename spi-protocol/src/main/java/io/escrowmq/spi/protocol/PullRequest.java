package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A consumer's request for messages of a queue.
 *
 * @param clientId empty if the protocol does not know the id
 * @param maxMessages the client's limit; the broker's own limits also apply
 * @param maxBytes the client's limit; {@link Integer#MAX_VALUE} for none
 * @param commitOffset an offset to commit for the group as part of the pull; negative for a member
 *     that commits separately
 * @param suspendMs how long the broker may wait for a message; 0 for no wait
 * @param subscription the inline subscription; empty to use the one from the group's heartbeat
 * @param subscriptionVersion the version of the client's subscription, by which the broker detects
 *     that its own copy is stale
 */
public record PullRequest(
    ClientConnection connection,
    String clientId,
    String consumerGroup,
    QueueId queue,
    long offset,
    int maxMessages,
    int maxBytes,
    OptionalLong commitOffset,
    long suspendMs,
    Optional<Subscription> subscription,
    long subscriptionVersion,
    ReaderOptions reader) {

  /** Creates the request of a consumer that commits offsets, and ignores ordering keys. */
  public PullRequest(
      ClientConnection connection,
      String clientId,
      String consumerGroup,
      QueueId queue,
      long offset,
      int maxMessages,
      int maxBytes,
      OptionalLong commitOffset,
      long suspendMs,
      Optional<Subscription> subscription,
      long subscriptionVersion) {
    this(
        connection,
        clientId,
        consumerGroup,
        queue,
        offset,
        maxMessages,
        maxBytes,
        commitOffset,
        suspendMs,
        subscription,
        subscriptionVersion,
        ReaderOptions.NONE);
  }
}
