package io.escrowmq.protocol.net;

import static io.escrowmq.protocol.net.LargeReadAllocator.MAX_LARGE_BYTES;
import static io.escrowmq.protocol.net.LargeReadAllocator.MAX_SMALL_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.RecvByteBufAllocator.ExtendedHandle;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

final class LargeReadAllocatorTest {

  private final Semaphore permits = new Semaphore(1);

  @Test
  void onlyAnAuthenticatedConnectionWithAPermitReadsLargeBlocks() {
    assertThat(sizeAfterReads(connection(false), Integer.MAX_VALUE)).isEqualTo(MAX_SMALL_BYTES);
    assertThat(sizeAfterReads(connection(true), Integer.MAX_VALUE)).isEqualTo(MAX_LARGE_BYTES);
    assertThat(sizeAfterReads(connection(true), Integer.MAX_VALUE)).isEqualTo(MAX_SMALL_BYTES);
  }

  @Test
  void aConnectionReturnsItsPermitOnceWhenItSlowsDownOrCloses() {
    Channel connection = connection(true);
    sizeAfterReads(connection, Integer.MAX_VALUE);
    assertThat(sizeAfterReads(connection, 100)).isLessThan(1024);
    assertThat(permits.availablePermits()).isEqualTo(1);

    sizeAfterReads(connection, Integer.MAX_VALUE);
    assertThat(permits.availablePermits()).isZero();
    var _ = connection.close();
    sizeAfterReads(connection, Integer.MAX_VALUE);
    assertThat(permits.availablePermits()).isEqualTo(1);
  }

  private Channel connection(boolean authenticated) {
    Channel connection = new EmbeddedChannel();
    LargeReadAllocator.install(connection, permits, () -> authenticated);
    return connection;
  }

  private static int sizeAfterReads(Channel connection, int availableBytes) {
    ExtendedHandle handle =
        connection.config().<LargeReadAllocator>getRecvByteBufAllocator().newHandle();
    for (int i = 0; i < 20; i++) {
      handle.reset(connection.config());
      handle.attemptedBytesRead(handle.guess());
      handle.lastBytesRead(Math.min(handle.guess(), availableBytes));
      handle.readComplete();
    }
    return handle.guess();
  }
}
