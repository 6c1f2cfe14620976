package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.ShardFiles;
import io.escrowmq.spi.storage.Snapshots;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.storage.commitlog.CommitLogStorageProvider;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.members.ClusterIdentity;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.standby.OfflineLeader;
import io.escrowmq.storage.raft.standby.StandbyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Gives offline commands access to a member's directories, in which each shard's store is a
 * commitlog. A store that no server has opened yet becomes the member's initial data ({@link
 * StoreBootstrapper}).
 */
final class RaftShardFiles implements ShardFiles {

  private static final String PREFIX = "shard-";
  private static final Pattern SHARD = Pattern.compile(PREFIX + "([0-9]{1,4})");
  private static final String STORE = "store";
  static final String RAFT_DIRECTORY = "agreement";

  /** Returns the directory of JRaft's files for a shard. */
  static Path raftDirectory(StorageSettings settings, int shard) {
    return RaftCluster.directory(settings, shard).resolve(RAFT_DIRECTORY);
  }

  /** Returns the settings of a shard's commitlog. */
  static StorageSettings store(StorageSettings settings, int shard) {
    return new StorageSettings(
        RaftCluster.directory(settings, shard).resolve(STORE),
        settings.durability(),
        settings.decisionRetention(),
        settings.retention(),
        RaftOptions.ofCommitLog(settings.options()));
  }

  @Override
  public List<Integer> present(StorageSettings settings) {
    List<Integer> stores = shardsWith(STORE, settings);
    if (stores.isEmpty() && !shardsWith(RAFT_DIRECTORY, settings).isEmpty()) {
      throw StorageException.refused(
          "the directory belongs to a witness, which has no messages",
          "Use the directory of a server with a store; './mq cluster status' lists them.");
    }
    return stores;
  }

  /** Only a directory with a recorded shard map can lack shards. */
  @Override
  public List<Integer> absent(StorageSettings settings) {
    Path members = settings.directory().resolve("members");
    List<Integer> absent = new ArrayList<>();
    try {
      int shards =
          Files.exists(members)
              ? MemberList.VersionedList.parse(Files.readString(members).strip()).shards(0)
              : 0;
      for (int shard = 0; shard < shards; shard++) {
        if (!Files.isDirectory(store(settings, shard).directory())
            || VoterAdmission.isOutside(raftDirectory(settings, shard))) {
          absent.add(shard);
        }
      }
    } catch (IOException e) {
      throw unusable(settings.directory(), e);
    }
    return absent;
  }

  private static List<Integer> shardsWith(String part, StorageSettings settings) {
    if (!Files.isDirectory(settings.directory())) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(settings.directory())) {
      return files
          .filter(file -> Files.isDirectory(file.resolve(part)))
          .map(file -> SHARD.matcher(file.getFileName().toString()))
          .filter(Matcher::matches)
          .map(shard -> Integer.valueOf(shard.group(1)))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw unusable(settings.directory(), e);
    }
  }

  @Override
  public Storage read(StorageSettings settings, StorageContext context, int shard) {
    StorageSettings store = store(settings, shard);
    Path raftDirectory = raftDirectory(settings, shard);
    if (Files.isDirectory(raftDirectory)) {
      try (ReplicaStore member = ReplicaStore.open(store, context);
          ReceivedLog log = new ReceivedLog(raftDirectory)) {
        requireApplied(shard, log, member.end());
      } catch (IOException e) {
        throw unusable(raftDirectory, e);
      }
    }
    return ReplicaStore.openToRead(store, context);
  }

  private static void requireApplied(int shard, ReceivedLog log, long end) {
    if (log.lost().isPresent()) {
      throw StorageException.refused(
          "the Raft log of %s, which may have acknowledged messages, is missing in %s"
              .formatted(PREFIX + shard, log.lost().get()),
          "Mount its disk, or use the directory of another member.");
    }
    if (log.goesBeyond(end)) {
      throw StorageException.refused(
          PREFIX
              + shard
              + " was stopped before this member knew whether all its entries were committed",
          "Start the servers, wait until './mq cluster status' reports no problems, and"
              + " stop them; or take a backup on a running server, and restore that. If the"
              + " other members are lost, run './mq cluster rescue'.");
    }
  }

  @Override
  public RescueReport rescue(
      StorageSettings settings, StorageContext context, RescueRequest request) {
    try {
      return new OfflineRescue(settings, context, request).run();
    } catch (IOException e) {
      throw unusable(settings.directory(), e);
    }
  }

  @Override
  public Storage fill(StorageSettings settings, StorageContext context, int shard) {
    requireNeverStarted(settings, shard);
    return new CommitLogStorageProvider().open(store(settings, shard), context);
  }

  @Override
  public void write(StorageSettings settings, StorageContext context, int shard, WriteBatch batch) {
    requireNeverStarted(settings, shard);
    try (ReplicaStore store = ReplicaStore.open(store(settings, shard), context)) {
      OfflineLeader.write(store, batch, chunk -> LogChunkCodec.decode(LogChunkCodec.encode(chunk)));
    }
  }

  @Override
  public boolean take(String engine, Snapshots.OfFiles files, StorageSettings settings, int shard) {
    if (!engine.equals(CommitLogStorageProvider.ID)) {
      return false;
    }
    requireNeverStarted(settings, shard);
    Path directory = RaftCluster.directory(settings, shard);
    Path store = directory.resolve(STORE);
    if (Files.exists(store)) {
      throw StorageException.refused(
          store + " already exists", "Copy into a new directory, or move this one away.");
    }
    Path incoming = directory.resolve(STORE + ".incoming");
    try {
      FolderTree.delete(incoming);
      Disk.real().createDirectories(directory);
      var _ = files.write(incoming);
      FolderTree.sync(incoming);
      FolderTree.rename(incoming, store);
      return true;
    } catch (IOException e) {
      throw unusable(incoming, e);
    }
  }

  @Override
  public List<Long> promote(StorageSettings settings, StorageContext context, boolean preview) {
    List<StoreRewind> rewinds = rewindsAtEnd(settings, context);
    if (!preview) {
      detach(settings, context, rewinds.size(), rewinds);
    }
    return rewinds.stream().map(StoreRewind::keptUntilMs).toList();
  }

  @Override
  public List<Long> promoteWithoutLoss(StorageSettings settings, StorageContext context) {
    List<Long> newestMs = promote(settings, context, true);
    detach(settings, context, newestMs.size(), List.of());
    return newestMs;
  }

  private List<StoreRewind> rewindsAtEnd(StorageSettings settings, StorageContext context) {
    StandbyFile.State state = new StandbyFile(settings.directory()).read();
    requirePromotable(settings, state);
    List<StoreRewind> rewinds = new ArrayList<>();
    for (int shard = 0; shard < state.shards(); shard++) {
      try (ReplicaStore store = ReplicaStore.open(store(settings, shard), context)) {
        if (store.end() == 0) {
          throw notReplicated();
        }
        rewinds.add(StoreRewind.atEndOf(store.reads().log(), 0, context.time().nowMs()));
      }
    }
    return rewinds;
  }

  private static void requirePromotable(StorageSettings settings, StandbyFile.State state) {
    if (state.stage() == StandbyFile.Stage.NONE) {
      throw StorageException.refused(
          "the directory does not belong to a standby",
          "Name the standby's data directory with --data. To continue from a voting member, run"
              + " './mq cluster rescue'.");
    }
    if (state.stage() == StandbyFile.Stage.PROMOTED) {
      throw StorageException.refused(
          "this standby has already been promoted",
          "Start its server as a member of the new cluster.");
    }
    int mapped =
        MemberList.open(List.of(), settings.directory().resolve("members")).current().shards(0);
    if (shardsWith(STORE, settings).size() < state.shards() || state.shards() < mapped) {
      throw notReplicated();
    }
  }

  private static StorageException notReplicated() {
    return StorageException.refused(
        "this standby has not received all shards",
        "Let it catch up, or restore a backup instead.");
  }

  /**
   * Deletes the old cluster's Raft state, so that the next start bootstraps from the stores.
   *
   * @param rewinds one for each shard; empty if no write is lost
   */
  private void detach(
      StorageSettings settings, StorageContext context, int shards, List<StoreRewind> rewinds) {
    StandbyFile file = new StandbyFile(settings.directory());
    Path members = settings.directory().resolve("members");
    try {
      List<String> former =
          file.read().stage() == StandbyFile.Stage.PROMOTING
              ? file.read().formerAddresses()
              : MemberList.VersionedList.parse(Files.readString(members).strip()).all().stream()
                  .map(Object::toString)
                  .toList();
      file.write(new StandbyFile.State(StandbyFile.Stage.PROMOTING, shards, former));
      for (int shard = 0; shard < shards; shard++) {
        Files.deleteIfExists(
            RaftCluster.directory(settings, shard).resolve(ReplicaFiles.GENERATION));
        ReplicaFiles.deleteRaftState(raftDirectory(settings, shard));
        if (!rewinds.isEmpty()) {
          write(
              settings,
              context,
              shard,
              WriteBatch.of(RewindRows.encode(rewinds.get(shard)).toArray(Mutation[]::new)));
        }
      }
      Files.deleteIfExists(members);
      Files.deleteIfExists(members.resolveSibling("witness"));
      Files.deleteIfExists(members.resolveSibling(ClusterIdentity.FILE));
      Disk.real().forceDirectory(settings.directory());
      file.write(new StandbyFile.State(StandbyFile.Stage.PROMOTED, shards, former));
    } catch (IOException e) {
      throw unusable(settings.directory(), e);
    }
  }

  /**
   * Rejects a shard on which a server has already run, because data written there now would never
   * reach the other members.
   */
  private static void requireNeverStarted(StorageSettings settings, int shard) {
    if (Files.isDirectory(raftDirectory(settings, shard))) {
      throw StorageException.refused(
          "a server has already run on "
              + settings.directory()
              + " and has created "
              + PREFIX
              + shard,
          "Data can be copied only to servers without data. Stop all servers, move their"
              + " directories away, copy again here, and start them.");
    }
  }

  private static StorageException unusable(Path directory, IOException e) {
    return StorageException.fatal(
        directory + " cannot be used: " + e,
        "Check that this account may write there, and that the disk has free space.",
        e);
  }
}
