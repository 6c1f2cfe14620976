package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.StoreComparison;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import java.nio.ByteBuffer;
import java.util.List;

/** Compares the stores of members while nothing is written to them. */
final class ReplicaComparison {

  private static final int PART_BYTES = 1 << 20;

  private ReplicaComparison() {}

  /**
   * Checks that the members' logs are identical byte for byte, and that reads return the same data.
   */
  static void check(List<ReplicaStore> members) {
    ReplicaStore first = members.getFirst();
    for (ReplicaStore other : members.subList(1, members.size())) {
      checkLogs(first, other);
      var _ = new StoreComparison(first.reads(), other.reads(), CopyListener.NONE).run();
    }
  }

  private static void checkLogs(ReplicaStore one, ReplicaStore other) {
    long from = Math.max(one.first(), other.first());
    assertThat(one.end()).isEqualTo(other.end());
    while (from < one.end()) {
      LogChunk piece = one.read(from, PART_BYTES);
      ByteBuffer expected = LogChunkCodec.encode(piece);
      assertThat(LogChunkCodec.encode(other.read(from, PART_BYTES)))
          .as("log from %s on", from)
          .isEqualTo(expected);
      assertThat(piece.to()).isGreaterThan(from);
      from = piece.to();
    }
  }
}
