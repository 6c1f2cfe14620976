package io.escrowmq.spi.storage;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Marker rows that suspend retention until {@link QueueReaders} are registered. An engine's
 * retention starts before the broker does, and would otherwise delete messages that {@link
 * QueueReaders#keptFrom} protects. Requires {@link Capability#RETENTION_GUARD}.
 */
public final class RetentionGuard {

  /** The table of the markers. The key is the owner's name in UTF-8, and the value is empty. */
  public static final String TABLE = "retention-guard";

  private RetentionGuard() {}

  /** Returns the mutation that sets the marker of a component, such as the archive. Idempotent. */
  public static Mutation require(String owner) {
    return new Mutation.Put(TABLE, Bytes.utf8(owner), Bytes.EMPTY);
  }

  /** Returns the mutation that removes the owner's marker. The markers of other owners stay. */
  public static Mutation release(String owner) {
    return new Mutation.Delete(TABLE, Bytes.utf8(owner));
  }

  /**
   * Stands in for {@link QueueReaders#keptFrom} while no readers are registered. If the store has a
   * marker, all messages of these queues are kept; otherwise retention is not limited.
   */
  public static Map<QueueId, Long> keptWithoutReaders(Tables tables, Set<QueueId> queues) {
    if (tables.scan(TABLE, Bytes.EMPTY, Optional.empty(), 1).isEmpty()) {
      return Map.of();
    }
    return queues.stream().collect(Collectors.toMap(queue -> queue, _ -> 0L));
  }
}
