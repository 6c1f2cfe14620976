package io.escrowmq.broker.pop;

import io.escrowmq.spi.storage.QueueId;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a group that pops did with one message, as it was last written.
 *
 * @param out true if it was handed out and is not done with
 * @param failures how often it was handed out before, and not acknowledged
 */
public record PopStanding(boolean out, int failures) {

  /** Empty if the group does not pop there or did not get that far. Reads the store. */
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
