package io.escrowmq.storage.raft.members;

import io.escrowmq.codec.ByteWriter;
import java.io.IOException;
import java.util.List;

/**
 * A member's current view of one Raft group, which drives the steps of a move.
 *
 * @param mapVersion the version of the member's list, or {@link #NONE} if that list records no map
 * @param end the end of the member's commitlog, or {@link #NONE} if no store is open
 * @param lastIndex the index of the last entry in the member's Raft log; 0 if that log is closed
 * @param voters the voters if a majority has just confirmed the member as leader; otherwise empty
 * @param committed whether these voters are committed, and no change of them is pending
 */
public record GroupStatus(
    long mapVersion, long end, long lastIndex, List<String> voters, boolean committed) {

  public static final long NONE = -1;

  public GroupStatus {
    voters = List.copyOf(voters);
  }

  public boolean leads() {
    return !voters.isEmpty();
  }

  public byte[] encode() {
    ByteWriter out = new ByteWriter().int64(mapVersion).int64(end).int64(lastIndex);
    out.int8(voters.size());
    voters.forEach(out::modifiedUtf8);
    return out.bool(committed).toArray();
  }

  public static GroupStatus decode(byte[] bytes) throws IOException {
    return MemberCall.decode(
        bytes,
        in ->
            new GroupStatus(
                in.int64(),
                in.int64(),
                in.int64(),
                in.list(in.uint8(), _ -> in.modifiedUtf8()),
                in.bool()));
  }
}
