package io.escrowmq.spi.protocol.transactions;

import io.escrowmq.spi.storage.Internal;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;
import java.util.Optional;

/**
 * Shows the messages of undecided transactions to the operators that decide them. Blocking and
 * thread-safe.
 */
@Internal
public interface TransactionContents {

  /**
   * Returns the messages of an undecided transaction in sequence order, or none if no undecided
   * transaction has the handle. Only the first messages include their contents, up to 1 MiB in
   * total but at least one message; for the others, call again with a higher {@code from}.
   *
   * @param from the first sequence number; 0 for a single-message transaction
   * @param contents the maximum number of messages that include their contents
   */
  List<Part> of(String handle, int from, int contents);

  /**
   * A message that the commit makes visible.
   *
   * @param sequence the producer's sequence number
   * @param queue the destination queue
   * @param deliverAtMs the earliest delivery time, in milliseconds since the epoch; 0 for immediate
   *     delivery
   * @param message empty if the message is hidden or did not fit
   * @param hidden true if the caller may not read the message's topic
   */
  record Part(
      int sequence, QueueId queue, long deliverAtMs, Optional<Message> message, boolean hidden) {}
}
