package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.storage.commitlog.replica.EntryId;
import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.escrowmq.storage.raft.format.LogChunkCodec;
import io.escrowmq.storage.raft.members.MemberList;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

final class WitnessStateMachineTest {

  private final WitnessStateMachine witness =
      new WitnessStateMachine(new MemberList(List.of(new Endpoint("a", 1))), () -> {});

  @Test
  void skipsTheSameChunksAsAStore() {
    assertThat(endAfter(new EntryId(2, 1), 2, 0)).isEqualTo(64);
    assertThat(endAfter(new EntryId(2, 2), 1, 64)).as("a former leader's chunk").isEqualTo(64);
    assertThat(endAfter(new EntryId(2, 3), 2, 128)).as("a chunk behind a gap").isEqualTo(64);
    assertThat(endAfter(new EntryId(2, 3), 2, 64)).as("an applied entry").isEqualTo(64);
    assertThat(endAfter(new EntryId(2, 4), 2, 64)).isEqualTo(128);
  }

  private long endAfter(EntryId entry, long chunkEpoch, long from) {
    List<LogChunk.Step> frames = List.of(new LogChunk.Frames(ByteBuffer.allocate(64)));
    witness.apply(
        entry, LogChunkCodec.encode(new LogChunk(7, chunkEpoch, from, from + 64, frames)));
    return witness.kept().last().end();
  }
}
