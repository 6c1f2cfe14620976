package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.ShardPlacement;

/** The part that the shard map gives a server in one shard. */
public enum ReplicaRole {
  /**
   * The server stores every shard while it is listed, and keeps its files afterwards: it is a
   * standby, or the map is implied. An implied map has no cluster id, so it may be another
   * cluster's, and must not make a server delete a replica.
   */
  EVERY_SHARD,
  /** The server is a replica, or the target of a move that is switching. */
  VOTER,
  /** The server is the target of a move that is copying. */
  TARGET,
  /** The server is the source of a move that is switching. */
  SOURCE,
  /** The server does not store the shard. */
  NONE;

  /** Returns the role of a server that is not a standby. */
  public static ReplicaRole of(Endpoint server, int shard, VersionedList list) {
    if (list.recordedMap().isEmpty()) {
      return EVERY_SHARD;
    }
    String name = server.toString();
    ShardPlacement placement = list.placement(shard).orElse(null);
    if (placement == null || !placement.isStoredBy(name)) {
      return NONE;
    }
    if (placement.voters().contains(name)) {
      return VOTER;
    }
    return placement.replicas().contains(name) ? SOURCE : TARGET;
  }
}
