package io.escrowmq.broker.incarnations;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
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
  private static final Bytes DISPOSABLE = Bytes.utf8("disposable");

  /**
   * Begins the id of a disposable cluster. Every table that records its owner thereby records the
   * owner's kind, even if an earlier library or an operator has written the row.
   */
  private static final String DISPOSABLE_PREFIX = "dedededede";

  private StoreIds() {}

  /** Returns empty if no broker has opened the shard yet. */
  public static Optional<String> shardId(Tables shard) {
    return derived(shard, "shard id").map(StoreIds::text);
  }

  /** Returns empty if no broker has opened shard 0 yet. */
  public static Optional<String> clusterId(Tables firstShard) {
    return derived(firstShard, CLUSTER_ID).map(id -> clusterText(firstShard, id));
  }

  private static String clusterText(Tables firstShard, byte[] id) {
    String prefix = isDisposable(firstShard) ? DISPOSABLE_PREFIX : "";
    return prefix + text(id).substring(prefix.length());
  }

  /** Whether the store was created for development or a test. */
  public static boolean isDisposable(Tables shard) {
    return shard.get(ShardHistory.TABLE, DISPOSABLE).isPresent();
  }

  /**
   * Gives a new store its kind, which never changes. Must precede the creation of the secret.
   *
   * @throws StorageException if the store is of the other kind
   */
  public static void requireKind(Storage shard, boolean disposable) {
    if (isDisposable(shard.tables()) == disposable) {
      return;
    }
    if (!disposable) {
      throw StorageException.fatal(
          "the store is disposable, because it was created with --dev",
          "Start the server with --dev (escrowmq.disposable=true). A durable cluster needs a new store: choose another directory with --data.");
    }
    if (shardId(shard.tables()).isPresent() || !shard.log().queues(Optional.empty(), 1).isEmpty()) {
      throw StorageException.fatal(
          "the store is durable, and --dev (escrowmq.disposable) applies only to a new store",
          "Choose another directory with --data, or start the server without --dev.");
    }
    StoreWrites.atomic(shard, new Mutation.Put(ShardHistory.TABLE, DISPOSABLE, Bytes.EMPTY));
  }

  /** Returns the cluster's id after shard 0 has stored these rows. */
  public static Optional<String> clusterIdAfter(Tables firstShard, List<Mutation> rows) {
    for (Mutation row : rows.reversed()) {
      if (row instanceof Mutation.Put put
          && put.table().equals(ShardHistory.TABLE)
          && put.key().equals(SALT)) {
        return ServerSecret.derived(firstShard, CLUSTER_ID + put.value().asUtf8())
            .map(id -> clusterText(firstShard, id));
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
