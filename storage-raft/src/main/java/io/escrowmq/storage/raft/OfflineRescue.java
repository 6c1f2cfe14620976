package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.DirectoryLock;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.ShardFiles.RescueReport;
import io.escrowmq.spi.storage.ShardFiles.RescueRequest;
import io.escrowmq.spi.storage.ShardFiles.RescuedShard;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.format.ClusterFormat;
import io.escrowmq.storage.raft.library.FolderTree;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.rescue.RescueMark;
import io.escrowmq.storage.raft.rescue.RescueMark.Stage;
import io.escrowmq.storage.raft.rescue.VoterProbe;
import io.escrowmq.storage.raft.standby.StandbyFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * The offline part of a rescue: turns the replicas of a stopped member into stores from which new
 * groups can start. Each shard's {@link RescueMark} records the progress, so an interrupted rescue
 * can be repeated. {@link RescueCoordinator} continues when the server starts.
 */
final class OfflineRescue {
  private static final String OTHER_DATA =
      "Rescue another member, promote a standby, or restore a backup.";

  private final StorageSettings settings;
  private final StorageContext context;
  private final RescueRequest request;
  private final RaftShardFiles files = new RaftShardFiles();
  private final MemberList list;

  /** The newest list in the member's file and in its log. */
  private VersionedList newest;

  /**
   * A replica that can be rescued.
   *
   * @param begun whether an earlier run has marked the replica
   */
  private record Replica(RescuedShard report, RescueMark mark, boolean begun) {
    int shard() {
      return report.shard();
    }
  }

  OfflineRescue(StorageSettings settings, StorageContext context, RescueRequest request) {
    this.settings = settings;
    this.context = context;
    this.request = request;
    this.list = MemberList.open(List.of(), settings.directory().resolve("members"));
    this.newest = list.current();
  }

  RescueReport run() throws IOException {
    List<Integer> present = files.present(settings);
    requireMember(present);
    try (DirectoryLock _ = DirectoryLock.take(settings.directory())) {
      return run(present);
    }
  }

  private RescueReport run(List<Integer> present) throws IOException {
    List<Replica> replicas = new ArrayList<>();
    for (int shard : isWholeCluster() ? present : new TreeSet<>(request.shards())) {
      if (!present.contains(shard)) {
        throw noReplica(List.of(shard));
      }
      replicas.add(inspect(shard));
    }
    int shards = newest.shards(present.getLast() + 1);
    List<Integer> absent =
        IntStream.range(0, shards).filter(shard -> !present.contains(shard)).boxed().toList();
    requireScope(absent);
    requireLostMajority(replicas.stream().filter(replica -> !replica.begun()).toList());
    if (!request.preview()) {
      ClusterFormat.record(settings.directory());
      for (Replica replica : replicas) {
        replica.mark().write(directory(replica.shard()));
      }
      list.offer(newest);
      for (Replica replica : replicas) {
        rescue(replica);
      }
    }
    return new RescueReport(replicas.stream().map(Replica::report).toList(), absent);
  }

  private boolean isWholeCluster() {
    return request.shards().isEmpty();
  }

  private Path directory(int shard) {
    return RaftCluster.directory(settings, shard);
  }

  private void requireMember(List<Integer> present) {
    StandbyFile.Stage stage = new StandbyFile(settings.directory()).read().stage();
    if (stage == StandbyFile.Stage.STANDBY || stage == StandbyFile.Stage.PROMOTING) {
      throw StorageException.refused(
          "the directory belongs to a standby", "Run './mq cluster promote' instead.");
    }
    if (present.isEmpty()) {
      throw StorageException.refused(
          "the directory has no replicas", "Name a surviving member's data directory with --data.");
    }
  }

  private void requireScope(List<Integer> absent) {
    if (isWholeCluster() && !absent.isEmpty()) {
      throw noReplica(absent);
    }
    if (!isWholeCluster() && newest.recordedMap().isEmpty()) {
      throw StorageException.refused(
          "every member of this cluster stores every shard, so all shards lose their majority together",
          "Omit --shard.");
    }
  }

  private StorageException noReplica(List<Integer> shards) {
    return StorageException.refused(
        "this member has no replica of the shards " + shards + ", which are never created empty",
        newest.recordedMap().isEmpty()
            ? OTHER_DATA
            : "Rescue each shard that has lost its majority with --shard, on a member that has a"
                + " replica of it. If a shard has no replica left, restore a backup.");
  }

  /** Checks a replica, and finds its newest message without changing its store or its log. */
  private Replica inspect(int shard) throws IOException {
    Optional<RescueMark> earlier = RescueMark.read(directory(shard)).map(this::resumed);
    try (ReplicaStore store = ReplicaStore.open(RaftShardFiles.store(settings, shard), context)) {
      if (earlier.filter(mark -> mark.stage() != Stage.APPLYING).isPresent()) {
        return new Replica(
            new RescuedShard(shard, newestMessageMs(store), Optional.empty()), earlier.get(), true);
      }
      requireVoter(shard);
      try (ReceivedLog log = new ReceivedLog(RaftShardFiles.raftDirectory(settings, shard))) {
        if (log.beginsAfter(store.end())) {
          throw stillFilling(shard);
        }
        if (shard == 0) {
          log.readLists(next -> newest = next.version() > newest.version() ? next : newest);
        }
        long newestMs =
            log.goesBeyond(store.end()) ? applyToCopy(shard, store, log) : newestMessageMs(store);
        long atMs = Math.max(context.time().nowMs(), newestMs);
        return new Replica(
            new RescuedShard(shard, newestMs, log.lost()),
            earlier.orElse(new RescueMark(Stage.APPLYING, isWholeCluster(), atMs, log.voters())),
            earlier.isPresent());
      }
    }
  }

  private RescueMark resumed(RescueMark mark) {
    if (mark.stage() == Stage.SUPERSEDED) {
      throw RescueCoordinator.superseded(settings.directory());
    }
    if (mark.wholeCluster() && !isWholeCluster()) {
      throw StorageException.refused(
          "a rescue of the whole cluster has begun in this directory", "Omit --shard.");
    }
    if (mark.stage() == Stage.REFUSED) {
      // The old group has written since, so the repeated rescue is a further rewind.
      long atMs = Math.max(context.time().nowMs(), mark.atMs() + 1);
      return new RescueMark(Stage.APPLIED, isWholeCluster(), atMs, mark.voters());
    }
    return new RescueMark(mark.stage(), isWholeCluster(), mark.atMs(), mark.voters());
  }

  private void requireVoter(int shard) throws IOException {
    Path file = RaftShardFiles.raftDirectory(settings, shard).resolve("member");
    if (!Files.exists(file)) {
      throw StorageException.refused(
          "no server has run on this member's store of shard " + shard,
          "Start the server: a restored, promoted or rescued store needs no rescue.");
    }
    String status = Files.readString(file).strip();
    if (status.equals("REMOVED")
        || ReplicaFiles.generationOf(directory(shard)) < newest.generation(shard)) {
      throw StorageException.refused(
          "shard " + shard + " has continued without this member, whose replica is obsolete",
          OTHER_DATA);
    }
    if (!status.equals("VOTER")) {
      throw stillFilling(shard);
    }
  }

  private static StorageException stillFilling(int shard) {
    return StorageException.refused(
        "this member was still filling its replica of shard " + shard + ", which is incomplete",
        OTHER_DATA);
  }

  /**
   * Returns the time of the newest message in the store and the log. A copy of the store is used,
   * because a member that has applied uncommitted entries cannot return to its group.
   */
  private long applyToCopy(int shard, ReplicaStore store, ReceivedLog log) throws IOException {
    StorageSettings own = RaftShardFiles.store(settings, shard);
    Path folder = directory(shard).resolve("store.preview");
    FolderTree.delete(folder);
    try {
      var _ = store.snapshots().write(folder);
      StorageSettings copied =
          new StorageSettings(
              folder, own.durability(), own.decisionRetention(), own.retention(), own.options());
      try (ReplicaStore copy = ReplicaStore.open(copied, context)) {
        log.applyTo(copy);
        return newestMessageMs(copy);
      }
    } finally {
      FolderTree.delete(folder);
    }
  }

  private static long newestMessageMs(ReplicaStore store) {
    return StoreRewind.atEndOf(store.reads().log(), 0, 0).keptUntilMs();
  }

  /** Refuses if starting this server would restore a majority. */
  private void requireLostMajority(List<Replica> replicas) {
    VoterProbe probe = new VoterProbe();
    List<Integer> intact = new ArrayList<>();
    for (Replica replica : replicas) {
      List<String> voters = replica.mark().voters();
      List<String> running =
          voters.stream()
              .filter(voter -> !request.emptyMembers().contains(voter) && probe.isRunning(voter))
              .toList();
      int ownVote = replica.report().missingLog().isEmpty() ? 1 : 0;
      if (2 * (running.size() + ownVote) > voters.size()) {
        if (!running.isEmpty()) {
          throw StorageException.refused(
              "shard %s has not lost its majority: of its voters %s, these are running: %s"
                  .formatted(replica.shard(), voters, running),
              "Start this server instead, which loses nothing. If a running server has lost its"
                  + " data, name it with --empty HOST:PORT.");
        }
        intact.add(replica.shard());
      }
    }
    if (!intact.isEmpty() && (!isWholeCluster() || intact.size() == replicas.size())) {
      throw StorageException.refused(
          "this member is the only voter of the shards " + intact + ", which need no rescue",
          "Start its server.");
    }
  }

  private void rescue(Replica replica) throws IOException {
    int shard = replica.shard();
    RescueMark mark = replica.mark();
    Path raftDirectory = RaftShardFiles.raftDirectory(settings, shard);
    if (mark.stage() == Stage.APPLYING) {
      try (ReplicaStore store = ReplicaStore.open(RaftShardFiles.store(settings, shard), context);
          ReceivedLog log = new ReceivedLog(raftDirectory)) {
        log.applyTo(store);
        var _ = store.checkpoint();
      }
      mark.with(Stage.APPLIED).write(directory(shard));
    }
    if (mark.stage() != Stage.READY) {
      ReplicaFiles.deleteRaftState(raftDirectory);
      List<Mutation> rows = rewindRows(shard, mark.atMs());
      if (!rows.isEmpty()) {
        files.write(settings, context, shard, new WriteBatch(rows, Optional.empty()));
      }
      mark.with(Stage.READY).write(directory(shard));
    }
  }

  /**
   * Returns the rewind and the caller's rows, or nothing if an interrupted run has written them.
   */
  private List<Mutation> rewindRows(int shard, long atMs) {
    try (Storage store = files.read(settings, context, shard)) {
      List<Mutation.Put> rewind = RewindRows.encode(StoreRewind.atEndOf(store.log(), 0, atMs));
      Bytes key = rewind.getFirst().key();
      if (store.tables().get(RewindRows.TABLE, key).isPresent()) {
        return List.of();
      }
      List<Mutation> rows = new ArrayList<>(request.furtherRows().apply(shard, store));
      rows.addAll(rewind);
      return rows;
    }
  }
}
