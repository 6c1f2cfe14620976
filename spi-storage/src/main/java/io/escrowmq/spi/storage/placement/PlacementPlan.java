package io.escrowmq.spi.storage.placement;

import java.util.List;

/**
 * The effect of a {@link PlacementChange}.
 *
 * @param addedMembers the servers that become members, or the names of the added databases
 * @param removedMembers the members that leave when their replicas have moved, or the names of the
 *     removed databases
 * @param newShards the shards that are created
 * @param moves the replicas that are copied or deleted
 */
public record PlacementPlan(
    List<String> addedMembers,
    List<String> removedMembers,
    List<NewShard> newShards,
    List<Move> moves) {

  public PlacementPlan {
    addedMembers = List.copyOf(addedMembers);
    removedMembers = List.copyOf(removedMembers);
    newShards = List.copyOf(newShards);
    moves = List.copyOf(moves);
  }

  /**
   * A shard that starts empty.
   *
   * @param shard the shard number
   * @param replicas the members that store it, or the name of its database; empty if the store has
   *     no placement
   */
  public record NewShard(int shard, List<String> replicas) {
    public NewShard {
      replicas = List.copyOf(replicas);
    }
  }

  /**
   * The move of one replica.
   *
   * @param shard the shard number
   * @param from the member that loses its replica; empty if the shard gains a replica
   * @param to the member that gets a replica; empty if the shard loses a replica
   * @param bytes the bytes to copy, at the shard's current size
   */
  public record Move(int shard, String from, String to, long bytes) {}

  /** Returns the bytes that all moves copy. */
  public long bytesToCopy() {
    return moves.stream().mapToLong(Move::bytes).sum();
  }
}
