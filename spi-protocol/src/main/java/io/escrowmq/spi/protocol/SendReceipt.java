package io.escrowmq.spi.protocol;

import java.util.List;
import java.util.Optional;

/**
 * Confirms that the broker has stored a message with the configured durability.
 *
 * @param queue the queue number
 * @param queueOffset the queue offset; for a half message, {@code TransactionHandle.queueOffset};
 *     the first offset for a batch; 0 for a delayed message
 * @param positions the store position of each message; for a half message, {@code
 *     TransactionHandle.commitLogOffset}
 * @param uniqueKey the UNIQ_KEY of the (first) message, which is also its transaction id
 * @param recallHandle present for delayed messages
 */
public record SendReceipt(
    int queue,
    long queueOffset,
    List<Long> positions,
    String uniqueKey,
    Optional<String> recallHandle) {

  public SendReceipt {
    positions = List.copyOf(positions);
  }
}
