package io.escrowmq.spi.protocol.outbox;

import io.escrowmq.spi.storage.Internal;
import java.util.List;

/** The outcome of one request that appends a batch. */
@Internal
public sealed interface OutboxAppendResult {

  /**
   * All messages and the batch's identity are durable.
   *
   * @param sequence the sequence of the next batch
   * @param repeated whether an earlier request has stored the batch
   */
  record Stored(long sequence, boolean repeated) implements OutboxAppendResult {}

  /** The request stored nothing, because of these messages. */
  record Refused(List<Refusal> refusals) implements OutboxAppendResult {}

  /** The request stored nothing, because the broker has another lease or sequence. */
  record Fenced(OutboxPosition position) implements OutboxAppendResult {}

  /**
   * A message that the broker does not accept.
   *
   * @param index the message's index in the batch
   * @param permanent false if the relay should send the message again later
   */
  record Refusal(int index, boolean permanent, String reason) {}
}
