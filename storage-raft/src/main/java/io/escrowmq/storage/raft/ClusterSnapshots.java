package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.remote.BackupCopyFetcher;
import io.escrowmq.storage.raft.remote.LocalReplica;
import io.escrowmq.storage.raft.remote.ReplicaClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Takes a snapshot of all shards, in the order of their numbers: from this member's replicas, which
 * need not lead, or else from other members' replicas.
 */
record ClusterSnapshots(
    StorageSettings settings,
    IntSupplier shards,
    LocalReplica.Lookup local,
    ReplicaClient.Peers peers,
    Disk disk)
    implements Snapshots.OfFiles {

  @Override
  public Set<Path> write(Path directory) throws IOException {
    return write(directory, directory, (_, _) -> {});
  }

  @Override
  public Set<Path> write(Path directory, Path downloads, Snapshots.FetchProgress progress)
      throws IOException {
    Set<Path> immutable = new HashSet<>();
    Files.createDirectories(directory);
    try (BackupCopyFetcher fetcher = new BackupCopyFetcher(peers, disk)) {
      // The count is read again, because an earlier shard's catalog may name a shard just added.
      for (int shard = 0; shard < shards.getAsInt(); shard++) {
        Path name =
            settings.directory().relativize(RaftShardFiles.store(settings, shard).directory());
        Optional<Set<Path>> linked = writeLocal(shard, directory.resolve(name));
        if (linked.isPresent()) {
          immutable.addAll(linked.get());
        } else {
          fetcher.begin(new ReplicaClient(shard, peers), name);
        }
      }
      immutable.addAll(fetcher.fetch(downloads, progress));
    }
    return immutable;
  }

  /** Returns empty if this server has no complete replica, or loses it during the call. */
  private Optional<Set<Path>> writeLocal(int shard, Path store) throws IOException {
    Optional<LocalReplica> replica = local.find(shard);
    if (replica.isEmpty()) {
      return Optional.empty();
    }
    Files.createDirectories(store.getParent());
    try {
      return Optional.of(replica.get().snapshot(store));
    } catch (IOException | StorageException e) {
      if (local.find(shard).isPresent()) {
        throw e;
      }
      FolderTree.delete(store);
      return Optional.empty();
    }
  }
}
