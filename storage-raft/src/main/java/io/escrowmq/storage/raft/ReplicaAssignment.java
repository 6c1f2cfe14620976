package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.storage.raft.members.MemberCall;
import io.escrowmq.storage.raft.members.MemberCall.History;
import io.escrowmq.storage.raft.members.MemberList;
import io.escrowmq.storage.raft.members.ReplicaRole;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;

/** Decides which shards this server stores, and answers the other members for all other shards. */
record ReplicaAssignment(RaftOptions options, StorageSettings settings, MemberList list) {

  /** Whether the cluster expects this server to store a shard. */
  boolean stores(int shard) {
    MemberList.VersionedList now = list.current();
    return !now.isProvisional()
        && (options.standby() || ReplicaRole.of(options.self(), shard, now) != ReplicaRole.NONE);
  }

  /**
   * Whether this server runs a group of the shard. A replica that has moved away keeps its group,
   * which deletes the files once the shard's leader has confirmed the removal.
   */
  boolean needsGroup(int shard) {
    return stores(shard)
        || (!list.current().isProvisional()
            && Files.exists(RaftCluster.directory(settings, shard)));
  }

  /** Handles a request for a shard that has no group on this server. */
  byte[] handleWithoutGroup(MemberCall call) throws IOException {
    int shard = call.shard();
    Optional<History> history =
        call instanceof MemberCall.GetHistory ? historyWithoutGroup(shard) : Optional.empty();
    if (history.isPresent()) {
      return history.get().encode();
    }
    throw new IOException("this server has no replica of shard " + shard);
  }

  /**
   * A caller with an outdated map must not conclude that a shard which has served is empty, so a
   * member reports such a shard's history without having a replica. Empty if the shard is unknown,
   * or its group is about to open.
   */
  private Optional<History> historyWithoutGroup(int shard) {
    if (list.current().isProvisional()) {
      return Optional.of(historyOfFiles(shard));
    }
    return list.current()
        .placement(shard)
        .filter(_ -> !needsGroup(shard))
        .map(_ -> list.current().hasServed(shard) && list.replicatesTo(options.self()))
        .map(served -> new History(served, served, false));
  }

  /** Returns a shard's history from its files, for a server that belongs to no cluster yet. */
  History historyOfFiles(int shard) {
    boolean hasRun = Files.exists(RaftShardFiles.raftDirectory(settings, shard));
    boolean hasStore = Files.exists(RaftShardFiles.store(settings, shard).directory());
    return new History(hasRun || hasStore, hasRun, options.witness());
  }
}
