package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.ShardFiles;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import java.util.List;
import java.util.Optional;

/** Provides the storage engine with the id {@code raft}. */
public final class RaftStorageProvider implements StorageProvider {

  /** The id of this engine. */
  public static final String ID = "raft";

  @Override
  public String id() {
    return ID;
  }

  @Override
  public List<StorageOption> options() {
    return RaftOptions.ALL;
  }

  @Override
  public void check(StorageSettings settings) {
    RaftOptions options = RaftOptions.of(settings.options(), settings.retention());
    new CommitLogStorageProvider().check(settings.withOptions(options.commitLog()));
  }

  /**
   * Always fails, because a single member cannot commit anything. A replica can be served only by a
   * server of the group.
   */
  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    throw StorageException.refused(
        "a replicated store cannot be opened by a single program, only by its servers"
            + " together",
        "For a server, set escrowmq.cluster.shards to the number of servers, on all of them.");
  }

  @Override
  public boolean exists(StorageSettings settings) {
    return !new RaftShardFiles().present(settings).isEmpty();
  }

  @Override
  public Optional<SharedStore> share(StorageSettings settings, StorageContext context, int shards) {
    return Optional.of(RaftCluster.open(settings, context, shards));
  }

  @Override
  public Optional<ShardFiles> shardFiles() {
    return Optional.of(new RaftShardFiles());
  }
}
