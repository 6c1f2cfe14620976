package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.readers.ReaderOptions;
import java.util.Optional;

/**
 * A consumer's request for messages, which then stay invisible to the other members of the group
 * until they are acknowledged or the lease expires.
 *
 * @param queue the queue number, or {@link #ANY_QUEUE} for any queue that has messages
 * @param stride restricts {@link #ANY_QUEUE} to a subset of the queues
 * @param maxMessages the client's limit; the broker's own limits also apply
 * @param invisibleMs the lease duration in milliseconds; the broker's own limits also apply
 * @param waitMs how long the broker may wait for a message; 0 for no wait
 * @param subscription the group's filter; empty for all messages
 * @param ordered whether a queue's next messages are delivered only after every earlier message is
 *     acknowledged or its lease has expired
 * @param attemptId identifies the request when it is retried after a lost response: an ordered
 *     request with the same id as the previous one gets the same messages again. Empty for none
 */
public record PopRequest(
    ClientConnection connection,
    String consumerGroup,
    String topic,
    int queue,
    QueueStride stride,
    int maxMessages,
    long invisibleMs,
    long waitMs,
    Optional<Subscription> subscription,
    boolean ordered,
    String attemptId,
    Batching batching,
    ReaderOptions reader) {

  /** How the consumer processes a response, which decides the messages that one crash affects. */
  public enum Batching {
    /** The consumer holds several responses at once, so a smaller response protects no message. */
    PREFETCHED,
    /** The consumer finishes the response before its next request. */
    WHOLE,
    /**
     * Like {@link #WHOLE}, but the messages are appended to those of another shard. A message that
     * needs a response of its own waits for a later request.
     */
    APPENDED
  }

  /** Creates the request of a consumer that prefetches. */
  public PopRequest(
      ClientConnection connection,
      String consumerGroup,
      String topic,
      int queue,
      QueueStride stride,
      int maxMessages,
      long invisibleMs,
      long waitMs,
      Optional<Subscription> subscription,
      boolean ordered,
      String attemptId) {
    this(
        connection,
        consumerGroup,
        topic,
        queue,
        stride,
        maxMessages,
        invisibleMs,
        waitMs,
        subscription,
        ordered,
        attemptId,
        Batching.PREFETCHED);
  }

  /** Creates the request of a consumer that ignores ordering keys. */
  public PopRequest(
      ClientConnection connection,
      String consumerGroup,
      String topic,
      int queue,
      QueueStride stride,
      int maxMessages,
      long invisibleMs,
      long waitMs,
      Optional<Subscription> subscription,
      boolean ordered,
      String attemptId,
      Batching batching) {
    this(
        connection,
        consumerGroup,
        topic,
        queue,
        stride,
        maxMessages,
        invisibleMs,
        waitMs,
        subscription,
        ordered,
        attemptId,
        batching,
        ReaderOptions.NONE);
  }

  /** Returns this request with other options. A request that is {@link #ordered} ignores them. */
  public PopRequest with(ReaderOptions changed) {
    return new PopRequest(
        connection,
        consumerGroup,
        topic,
        queue,
        stride,
        maxMessages,
        invisibleMs,
        waitMs,
        subscription,
        ordered,
        attemptId,
        batching,
        changed);
  }

  /** Any queue of the topic. */
  public static final int ANY_QUEUE = -1;

  /** Whether this request accepts messages from the queue. */
  public boolean wants(int number) {
    return queue == ANY_QUEUE ? stride.has(number) : queue == number;
  }

  /** The maximum length of an attempt id in characters. */
  public static final int MAX_ATTEMPT_ID_LENGTH = 255;
}
