package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest.Wish;
import io.escrowmq.spi.storage.TimeSource;
import java.io.Closeable;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that peers that send malformed input, or are too slow, do not affect other clients. */
public abstract class PeersContract extends ProtocolContract {

  private static final int SLOW_PEERS = 20;
  private static final int MESSAGES = 100;
  private static final Duration MAX_SEND_DURATION = Duration.ofMinutes(1);

  @ParameterizedTest(name = "{0} hangs up on nonsense")
  @MethodSource("each")
  void nonsenseEndsItsOwnConnectionOnly(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("nonsense");
    Sender sender = clients().sender(protocol);
    for (MalformedInput malformedInput : MalformedInput.all()) {
      InetSocketAddress address = clients().server().address(protocol.role());
      if (protocol.overDatagrams()) {
        malformedInput.sendAsDatagram(address);
      } else {
        malformedInput.sendOverTcp(address);
      }
      KitClients.deliver(protocol, sender, KitMessages.plain(topic, "after " + malformedInput));
    }
    assertThat(clients().server().messages(topic)).isEqualTo(MalformedInput.all().size());
  }

  @ParameterizedTest(name = "{0} does not wait for slow peers")
  @MethodSource("each")
  void unfinishedRequestsDelayNobody(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("slow");
    InetSocketAddress address = clients().server().address(protocol.role());
    List<Closeable> slow = new ArrayList<>();
    try {
      for (int i = 0; i < SLOW_PEERS; i++) {
        if (protocol.overDatagrams()) {
          DatagramSocket socket = new DatagramSocket();
          slow.add(socket);
          socket.send(new DatagramPacket(new byte[1], 1, address));
        } else {
          Socket socket = new Socket(address.getAddress(), address.getPort());
          slow.add(socket);
          socket.getOutputStream().write(0);
        }
      }
      long before = TimeSource.system().nanos();
      Sender newcomer = clients().sender(protocol, clients().server().administrator());
      for (int i = 0; i < SLOW_PEERS; i++) {
        KitClients.deliver(protocol, newcomer, KitMessages.plain(topic, "message " + i));
      }
      assertThat(Duration.ofNanos(TimeSource.system().nanos() - before))
          .isLessThan(MAX_SEND_DURATION);
    } finally {
      for (Closeable socket : slow) {
        socket.close();
      }
    }
  }

  @ParameterizedTest(name = "{0} does not wait for slow consumers", allowZeroInvocations = true)
  @MethodSource("receivers")
  void aConsumerThatStandsStillDelaysNobody(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("standstill");
    Sender sender = clients().sender(protocol);
    KitClients.deliver(protocol, sender, KitMessages.plain(topic, "first"));
    CountDownLatch stuck = new CountDownLatch(1);
    CountDownLatch end = new CountDownLatch(1);
    Login login = clients().server().administrator();
    Wish spec = new Wish(topic, clients().name("stuck"), false);
    try (AutoCloseable _ =
        protocol.receiver(
            clients().server(),
            login,
            spec,
            _ -> {
              stuck.countDown();
              awaitEnd(end);
            })) {
      stuck.await();
      ReceivedMessages receivedMessages = clients().inbox(protocol, topic, false);
      PlainMessage last = KitMessages.plain(topic, "last");
      for (int i = 0; i < MESSAGES; i++) {
        KitClients.deliver(protocol, sender, KitMessages.plain(topic, "message " + i));
      }
      KitClients.deliver(protocol, sender, last);
      receivedMessages.next(last.body());
      end.countDown();
    }
  }

  private static void awaitEnd(CountDownLatch end) {
    try {
      end.await();
    } catch (InterruptedException e) {
      // The client is stopping its threads.
      Thread.currentThread().interrupt();
    }
  }
}
