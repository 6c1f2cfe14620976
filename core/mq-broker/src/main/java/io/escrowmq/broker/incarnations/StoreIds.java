package io.escrowmq.broker.incarnations;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.tx.RandomBytesSource;
import io.escrowmq.tx.ServerSecret;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Derives the ids of a shard and its cluster from the shard's random secret. Every release has
 * stored that secret, so the ids are the same in a backup of any age. The methods block.
 */
public final class StoreIds {
  private static final Bytes SALT = Bytes.utf8("id-salt");
  private static final Bytes LINK_BAN = Bytes.utf8("link-ban");
  private static final String CLUSTER_ID = "cluster id";
  private static final int ID_BYTES = 8;

  private StoreIds() {}

  /** Returns empty if no broker has opened the shard yet. */
  public static Optional<String> shardId(Tables shard) {
    return derived(shard, "shard id").map(StoreIds::text);
  }

  /** Returns empty if no broker has opened shard 0 yet. */
  public static Optional<String> clusterId(Tables firstShard) {
    return derived(firstShard, CLUSTER_ID).map(StoreIds::text);
  }

  /** Returns the cluster's id after shard 0 has stored these rows. */
  public static Optional<String> clusterIdAfter(Tables firstShard, List<Mutation> rows) {
    for (Mutation row : rows.reversed()) {
      if (row instanceof Mutation.Put put
          && put.table().equals(ShardHistory.TABLE)
          && put.key().equals(SALT)) {
        return ServerSecret.derived(firstShard, CLUSTER_ID + put.value().asUtf8())
            .map(StoreIds::text);
      }
    }
    return clusterId(firstShard);
  }

  private static Optional<byte[]> derived(Tables shard, String purpose) {
    String salt = shard.get(ShardHistory.TABLE, SALT).map(it -> it.value().asUtf8()).orElse("");
    return ServerSecret.derived(shard, purpose + salt);
  }

  /** Returns the row that gives a closed shard new ids. */
  public static Mutation renewal(RandomBytesSource random) {
    return new Mutation.Put(ShardHistory.TABLE, SALT, Bytes.utf8(text(random.bytes(ID_BYTES))));
  }

  /** Returns the row that forbids or allows a copy to connect to other sites. */
  public static Mutation linkBan(boolean banned) {
    return banned
        ? new Mutation.Put(ShardHistory.TABLE, LINK_BAN, Bytes.EMPTY)
        : new Mutation.Delete(ShardHistory.TABLE, LINK_BAN);
  }

  public static boolean hasLinkBan(Tables shard) {
    return shard.get(ShardHistory.TABLE, LINK_BAN).isPresent();
  }

  private static String text(byte[] id) {
    return HexFormat.of().formatHex(id, 0, ID_BYTES);
  }
}
