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
 * @param uses the expected use of each remaining member after all moves; empty on databases
 */
public record PlacementPlan(
    List<String> addedMembers,
    List<String> removedMembers,
    List<NewShard> newShards,
    List<Move> moves,
    List<MemberUse> uses) {

  public PlacementPlan {
    addedMembers = List.copyOf(addedMembers);
    removedMembers = List.copyOf(removedMembers);
    newShards = List.copyOf(newShards);
    moves = List.copyOf(moves);
    uses = List.copyOf(uses);
  }

  /** Creates a plan that changes no member's use. */
  public PlacementPlan(
      List<String> addedMembers,
      List<String> removedMembers,
      List<NewShard> newShards,
      List<Move> moves) {
    this(addedMembers, removedMembers, newShards, moves, List.of());
  }

  /**
   * A member's expected use. The sizes are -1 if the member does not report its capacity.
   *
   * @param member the member's address
   * @param replicas the number of its replicas
   * @param usedDiskBytes the use of its disk, including other files
   * @param diskBytes the size of its disk
   * @param neededHeapBytes the heap that it needs while idle
   * @param heapBytes the maximum size of its heap
   */
  public record MemberUse(
      String member,
      int replicas,
      long usedDiskBytes,
      long diskBytes,
      long neededHeapBytes,
      long heapBytes) {}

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
