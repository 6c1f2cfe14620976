package io.escrowmq.spring;

/**
 * Sends messages. Within a transaction, a message is part of the transaction: it becomes visible if
 * and only if the transaction commits, even if a process crashes in between. A send that throws
 * fails its transaction, even if the exception is caught. Without a transaction, {@link
 * OutboxSettings.WithoutTransaction} applies. Thread-safe.
 *
 * <pre>{@code
 * @Transactional
 * void place(Order order) {
 *   orders.save(order);
 *   messages.send("orders", order);
 * }
 * }</pre>
 */
public interface EscrowTemplate {

  /**
   * Sends a payload. Bytes and strings are sent unchanged, and any other type through the
   * converter. For a {@link org.springframework.messaging.Message}, its payload and headers are
   * sent. The payload is read before this method returns, so the caller may reuse it.
   *
   * @throws SendFailedException if the message is invalid or not known to be stored. If a server
   *     does not hold a half message, the commit throws this exception and rolls back
   * @throws IllegalStateException in a transaction that is read-only, or that messages cannot join
   */
  default void send(String topic, Object payload) {
    to(topic).send(payload);
  }

  /** Sends like {@link #send(String, Object)}, and returns the message's id and location. */
  default SendReceipt sendForReceipt(String topic, Object payload) {
    return to(topic).sendForReceipt(payload);
  }

  /** Starts building a message with further attributes, such as keys or a tag. */
  OutgoingMessage to(String topic);

  /**
   * Ends the pause of an ordering key after a failed {@link OutgoingMessage#sendAsync}, like {@link
   * io.escrowmq.light.EscrowClient#resumeKey}. Has no effect on a key that is not paused.
   */
  void resumeKey(String topic, String orderingKey);
}
