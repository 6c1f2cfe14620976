package io.escrowmq.broker.pop;

import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The last written delivery status of one message for a POP group.
 * @param out whether the message has been delivered and is not yet settled
 * @param failures the number of earlier deliveries that were not acknowledged
 */
public record PopStanding(boolean out, int failures) {

  /**
   * Returns the status, or empty if the group does not pop from the queue or has not reached the offset. Reads the store.
   */
  public static Optional<PopStanding> of(ReadSide side, String group, QueueId queue, long offset) {
    PopRows rows = new PopRows(group, queue);
    OptionalLong cursor = rows.cursor(side.storage().tables());
    if (cursor.isEmpty() || offset >= cursor.getAsLong()) {
      return Optional.empty();
    }
    return Optional.of(
        rows.leases(side.storage().tables(), side.time()).stream()
            .flatMap(lease -> Optional.ofNullable(lease.attempts().get(offset)).stream())
            .findFirst()
            .map(failures -> new PopStanding(true, failures))
            .orElse(new PopStanding(false, 0)));
  }
}
