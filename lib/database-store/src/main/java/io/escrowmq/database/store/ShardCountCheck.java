package io.escrowmq.database.store;

import io.escrowmq.spi.storage.ServerRegister;
import io.escrowmq.spi.storage.StorageException;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the configured number of shards with that of a shared database. */
public final class ShardCountCheck {

  private static final Logger LOG = LoggerFactory.getLogger(ShardCountCheck.class);

  private ShardCountCheck() {}

  /**
   * Checks the configured number of shards. Shards are never removed, so a number below the
   * database's shard count is refused as a mistake.
   *
   * @param isStored whether a shard without a lease has data, as a copied or restored shard does
   */
  public static void check(
      int leases, IntPredicate isStored, int configured, ServerRegister register) {
    int known = countShards(leases, isStored, configured);
    String others =
        String.join(
            ", ", register.servers().stream().map(ServerRegister.ServerState::name).toList());
    if (known > configured) {
      throw StorageException.refused(
          "escrowmq.cluster.shards is %s on this server, and the store has %s%s"
              .formatted(
                  configured,
                  known,
                  others.isEmpty() ? "" : ", as configured on its servers: " + others),
          "Set escrowmq.cluster.shards="
              + known
              + ". The number of shards can be increased, but never reduced.");
    }
    if (known > 0 && known < configured) {
      LOG.warn(
          "the store has {} shards from now on, and had {}. Set escrowmq.cluster.shards={} on its"
              + " other servers too: {}",
          configured,
          known,
          configured,
          others.isEmpty() ? "none is running" : others);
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
