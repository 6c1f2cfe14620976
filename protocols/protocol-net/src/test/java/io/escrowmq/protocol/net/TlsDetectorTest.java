package io.escrowmq.protocol.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManagerFactory;
import org.junit.jupiter.api.Test;

final class TlsDetectorTest {

  @Test
  void aHandshakeHasTheTimeThatItsProtocolGivesIt() throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(null, null);
    SslContext tls = SslContextBuilder.forServer(keys).build();
    PeerFaultLog faults = new PeerFaultLog(_ -> {}, _ -> {});
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new TlsDetector(() -> tls, true, faults, "test", Duration.ofSeconds(30)));
    channel.freezeTime();
    channel.writeInbound(Unpooled.wrappedBuffer(new byte[] {0x16}));

    assertThat(isOpenAfter(channel, 29)).isTrue();
    assertThat(isOpenAfter(channel, 2)).isFalse();
  }

  private static boolean isOpenAfter(EmbeddedChannel channel, int seconds) {
    channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
    channel.runPendingTasks();
    return channel.isOpen();
  }
}
