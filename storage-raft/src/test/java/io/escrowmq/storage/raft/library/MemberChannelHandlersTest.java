package io.escrowmq.storage.raft.library;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.storage.commitlog.replica.LogChunk;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class MemberChannelHandlersTest {

  /** The transport fails every request, also a heartbeat, on a connection that is not writable. */
  @Test
  void aConnectionStaysWritableWhileTheLargestChunkIsQueued() {
    EmbeddedChannel channel = new EmbeddedChannel();
    new MemberChannelHandlers(Optional.empty(), new RequestBufferPool())
        .backChannelHandlers()
        .forEach(channel.pipeline()::addLast);
    var _ = channel.write(Unpooled.wrappedBuffer(new byte[LogChunk.MAX_BYTES]));
    assertThat(channel.isWritable()).isTrue();
    boolean _ = channel.finishAndReleaseAll();
  }
}
