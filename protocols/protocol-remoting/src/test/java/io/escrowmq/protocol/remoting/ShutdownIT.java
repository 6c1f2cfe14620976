package io.escrowmq.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.protocol.remoting.wire.FrameDecoders;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.RemotingFrame;
import io.escrowmq.spi.protocol.SendRequest;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.uring.IoUring;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The responses that a client gets when the server shuts down while the client is sending. */
@ExtendWith(LeakWatch.class)
@Tag("campaign")
final class ShutdownIT {
  private static final int FIRST_NUMBER = 100;
  private static final int MAX_REQUESTS = 1_000_000;

  /**
   * The client's receive buffer is small, so that most responses are still unsent when the server
   * closes.
   */
  private static final int RECEIVE_BUFFER_BYTES = 32 * 1024;

  private static final Duration GRACE = Duration.ofMinutes(1);

  @ParameterizedTest
  @ValueSource(strings = {"auto", "io_uring"})
  void whatWasCarriedOutIsAnsweredAlthoughMoreRequestsCome(String transport) throws Exception {
    assumeTrue(transport.equals("auto") || IoUring.isAvailable(), "the kernel refuses io_uring");
    try (ServerFixture fixture = new ServerFixture(Map.of("transport", transport));
        WireClient client = slowReader(fixture)) {
      Thread sender = Thread.ofPlatform().start(() -> sendUntilRefused(client));
      await()
          .atMost(WireClient.AWAIT_TIMEOUT)
          .until(() -> carriedOut(fixture.broker).size() > 3_000);
      Thread closing =
          Thread.ofPlatform()
              .start(() -> {
                fixture.server.drain(GRACE);
                ((RemotingServer) fixture.server).close(GRACE);
              });
      // Reading begins only once the server is done with its part, whatever it made of it.
      closing.join(Duration.ofMillis(500));
      Set<Integer> answered = answersUntilTheEnd(client);
      client.close();
      assertThat(closing.join(GRACE)).isTrue();
      assertThat(sender.join(GRACE)).isTrue();
      assertThat(answered).isEqualTo(carriedOut(fixture.broker));
    }
  }

  @Test
  void aPeerThatNeverClosesIsNotWaitedForLong() throws Exception {
    try (ServerFixture fixture = new ServerFixture();
        WireClient client = fixture.client()) {
      client.call(4711, Map.of());
      Thread closing = Thread.ofPlatform().start(fixture.server::close);
      assertThat(closing.join(GRACE)).isTrue();
      assertThat(client.closedByServer()).isTrue();
    }
  }

  private static WireClient slowReader(ServerFixture fixture) throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(RECEIVE_BUFFER_BYTES);
    socket.connect(fixture.brokerAddress());
    return new WireClient(socket, HeaderEncoding.BINARY);
  }

  private static void sendUntilRefused(WireClient client) {
    Map<String, String> fields = new HashMap<>();
    fields.putAll(Map.of("a", "pg", "b", "T", "e", "0", "f", "0", "g", "5"));
    try {
      for (int i = 0; i < MAX_REQUESTS; i++) {
        byte[] number = ByteBuffer.allocate(4).putInt(FIRST_NUMBER + i).array();
        assertThat(client.tell(310, false, fields, number)).isEqualTo(FIRST_NUMBER + i);
      }
    } catch (IOException e) {
      assertThat(e).hasMessageMatching("(?i).*(reset|broken pipe|closed).*");
    }
  }

  private static Set<Integer> carriedOut(FakeBroker broker) {
    Set<Integer> numbers = new TreeSet<>();
    synchronized (broker) {
      for (SendRequest sent : broker.sent) {
        numbers.add(sent.body().getInt(0));
      }
    }
    return numbers;
  }

  private static Set<Integer> answersUntilTheEnd(WireClient client) throws IOException {
    EmbeddedChannel decoder = new EmbeddedChannel(FrameDecoders.withDefaults());
    decoder.writeInbound(Unpooled.wrappedBuffer(client.rest()));
    Set<Integer> numbers = new TreeSet<>();
    for (RemotingFrame frame = decoder.readInbound();
        frame != null;
        frame = decoder.readInbound()) {
      if (frame.command().code() == 0) {
        numbers.add(frame.command().opaque());
      }
      frame.release();
    }
    decoder.finishAndReleaseAll();
    return numbers;
  }
}
