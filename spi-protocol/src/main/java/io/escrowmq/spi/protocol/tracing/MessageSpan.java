package io.escrowmq.spi.protocol.tracing;

import java.util.List;

/**
 * A finished tracing span: one step of the server's work on messages that carry a trace context. A
 * span never names a transaction's handle, because the handle is the secret that authorizes a
 * commit or rollback.
 *
 * @param messages at least one message. The span is a child of the first message's context, and
 *     links to the others, which belong to the same transaction
 * @param startMs the start, in milliseconds since the epoch
 * @param endMs the end; raised to the start if the clock was set back in between
 */
public record MessageSpan(Step step, List<TracedMessage> messages, long startMs, long endMs) {

  public MessageSpan {
    messages = List.copyOf(messages);
    if (messages.isEmpty()) {
      throw new IllegalArgumentException("a span needs a message");
    }
    endMs = Math.max(startMs, endMs);
  }

  /** The kind of step, with its details. */
  public sealed interface Step {}

  /** A half message was stored. The span lasts from its arrival until the write was complete. */
  public record Held(String producerGroup) implements Step {}

  /**
   * A check-back reached a producer, a service or a database.
   *
   * @param attempt 1 for the first check-back
   */
  public record CheckedBack(String producerGroup, int attempt) implements Step {}

  /**
   * Check-backs have stopped without a decision.
   *
   * @param reason the name of the rule that stopped them
   */
  public record Parked(String producerGroup, String reason) implements Step {}

  /**
   * A transaction was decided. The span lasts from the transaction's start until the decision was
   * stored.
   *
   * @param decidedBy the kind of party that decided, never its identity
   */
  public record Decided(String producerGroup, boolean committed, String decidedBy)
      implements Step {}

  /**
   * A message was handed to a consumer. The span begins when the message entered its queue.
   *
   * @param consumerGroup empty for a device's own subscription
   * @param clientId the device; empty for a member of a group
   * @param attempt 1, plus the number of failed deliveries that the server knows of
   */
  public record Delivered(String consumerGroup, String clientId, long offset, int attempt)
      implements Step {}
}
