package io.escrowmq.protocol.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLogger;

final class TcpListenerTest {

  private final TcpListener listener = listener();

  private static TcpListener listener() {
    return new TcpListener(
        new ListenerConfig("sample", "127.0.0.1", "127.0.0.1", 1, 1, 1), NOPLogger.NOP_LOGGER);
  }

  @AfterEach
  void close() {
    listener.close();
  }

  @Test
  void aPortThatIsTakenNamesItsSetting() {
    int port = listener.bind("main", "port", 0, _ -> {});

    try (TcpListener second = listener()) {
      assertThatThrownBy(() -> second.bind("admin", "admin-port", port, _ -> {}))
          .isInstanceOfSatisfying(
              BrokerException.class,
              e -> {
                assertThat(e.code()).isEqualTo(ErrorCode.ADDRESS_IN_USE);
                assertThat(e.getMessage()).contains("127.0.0.1:" + port);
                assertThat(e.remedy()).contains("escrowmq.sample.admin-port");
              });
    }
  }

  @Test
  void aConnectionBeyondTheLimitIsClosedAndCounted() throws IOException {
    int port = listener.bind("main", "port", 0, _ -> {});
    listener.startAccepting("Sample", "");

    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port);
        Socket second = new Socket(InetAddress.getLoopbackAddress(), port)) {
      second.setSoTimeout(60_000);
      assertThat(second.getInputStream().read()).isEqualTo(-1);
      assertThat(listener.statistics()).containsEntry("connections-refused-total", 1L);
    }
  }

  @Test
  void clientsThatConnectToTwoPortsInTurnUseAllEventLoopsOnEachPort() throws Exception {
    BlockingQueue<Channel> accepted = new LinkedBlockingQueue<>();
    Set<EventLoop> nameServerLoops = new HashSet<>();
    Set<EventLoop> brokerLoops = new HashSet<>();
    try (TcpListener fourLoops =
        new TcpListener(
            new ListenerConfig("sample", "127.0.0.1", "127.0.0.1", 4, 8, 8),
            NOPLogger.NOP_LOGGER)) {
      int nameServer = fourLoops.bind("nameServer", "name-server-port", 0, accepted::add);
      int broker = fourLoops.bind("broker", "port", 0, accepted::add);
      fourLoops.startAccepting("Sample", "");

      for (int client = 0; client < 4; client++) {
        nameServerLoops.add(loopOfNewConnection(nameServer, accepted));
        brokerLoops.add(loopOfNewConnection(broker, accepted));
      }
    }

    assertThat(brokerLoops).hasSize(4).isEqualTo(nameServerLoops);
  }

  private static EventLoop loopOfNewConnection(int port, BlockingQueue<Channel> accepted)
      throws Exception {
    try (Socket _ = new Socket(InetAddress.getLoopbackAddress(), port)) {
      Channel connection = accepted.take();
      assertThat(connection.config().getOption(ChannelOption.TCP_NODELAY)).isTrue();
      assertThat(connection.config().getOption(ChannelOption.SO_KEEPALIVE)).isTrue();
      return connection.eventLoop();
    }
  }

  @Test
  void drainingClosesAllPortsAndAdmitsNoRequests() {
    listener.bind("main", "port", 0, _ -> {});
    listener.bindUnregistered("other", "other-port", 0, _ -> {});
    assertThat(listener.endpoints()).containsOnlyKeys("main", "other");

    listener.drain(Duration.ZERO);

    assertThat(listener.endpoints()).isEmpty();
    assertThat(listener.traffic().requests().isClosed()).isTrue();
  }
}
