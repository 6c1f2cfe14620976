package io.escrowmq.database.store;

import io.escrowmq.spi.storage.StorageException;
import java.util.function.IntPredicate;

/** Compares the configured number of shards with that of a shared database. */
public final class ShardCountCheck {

  private ShardCountCheck() {}

  /**
   * Refuses a number of shards that would hide data. A number below that of the leases is accepted,
   * because a store keeps the shards that were added while its servers ran.
   *
   * @param isStored whether a shard without a lease has data, as a copied or restored shard does
   */
  public static void check(int leases, IntPredicate isStored, int configured) {
    int stored = countShards(leases, isStored, configured);
    if (stored > Math.max(leases, configured)) {
      throw StorageException.refused(
          "escrowmq.cluster.shards is %s on this server, and the store has %s"
              .formatted(configured, stored),
          "Set escrowmq.cluster.shards="
              + stored
              + ". The number of shards can be increased, but never reduced.");
    }
  }

  /** Searches up to the first shard that is neither configured nor stored. */
  private static int countShards(int leases, IntPredicate isStored, int configured) {
    int count = leases;
    for (int shard = leases; shard <= Math.max(count, configured); shard++) {
      if (isStored.test(shard)) {
        count = shard + 1;
      }
    }
    return count;
  }
}
