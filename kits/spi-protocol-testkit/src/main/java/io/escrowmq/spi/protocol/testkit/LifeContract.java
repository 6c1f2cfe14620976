package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest.Wish;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Verifies that acknowledged messages survive a kill or a shutdown of the server, and that sends
 * fail once the server is down. All protocols run concurrently on a dedicated server.
 */
@Execution(ExecutionMode.SAME_THREAD)
public abstract class LifeContract extends ProtocolContract {

  private static final int MIN_ACKNOWLEDGED = 20;

  private Optional<ServerUnderTest.Mortal> server = Optional.empty();

  @BeforeAll
  final void start() {
    server = Optional.of(servers().mortal(protocols()));
  }

  @AfterAll
  final void end() {
    server.ifPresent(ServerUnderTest::close);
  }

  @Test
  void whatWasAcknowledgedOutlivesAKill() throws Exception {
    ServerUnderTest.Mortal killable = server.orElseThrow();
    keepsWhatItAcknowledged(clients().name("killed"), killable, killable::kill);
  }

  @Test
  void whatWasAcknowledgedOutlivesAStop() throws Exception {
    ServerUnderTest.Mortal killable = server.orElseThrow();
    keepsWhatItAcknowledged(clients().name("stopped"), killable, killable::stop);
  }

  private void keepsWhatItAcknowledged(String topic, ServerUnderTest.Mortal killable, Runnable end)
      throws Exception {
    List<SendLoop> sendLoops = new ArrayList<>();
    for (ProtocolUnderTest protocol : protocols()) {
      Sender sender = protocol.sender(killable, killable.administrator());
      sendLoops.add(new SendLoop(protocol, sender, topic));
    }
    sendLoops.forEach(SendLoop::start);
    for (SendLoop sendLoop : sendLoops) {
      KitAwaitility.await(sendLoop + " sends")
          .until(() ->
              sendLoop.acknowledged().size() >= MIN_ACKNOWLEDGED || sendLoop.failure() != null);
      assertThat(sendLoop.failure()).as("%s before the server is stopped", sendLoop).isNull();
    }
    end.run();
    for (SendLoop sendLoop : sendLoops) {
      KitAwaitility.await(sendLoop + " notices that the server has stopped")
          .until(() -> sendLoop.failure() != null);
    }
    killable.restart();
    List<PlainMessage> acknowledged =
        sendLoops.stream().flatMap(sendLoop -> sendLoop.acknowledged().stream()).toList();
    assertAllReceive(topic, killable, acknowledged);
  }

  private void assertAllReceive(
      String topic, ServerUnderTest.Mortal killable, List<PlainMessage> messages) throws Exception {
    List<ReceivedMessages> inboxes = new ArrayList<>();
    List<AutoCloseable> receivers = new ArrayList<>();
    for (ProtocolUnderTest protocol : protocols()) {
      if (protocol.cannotReceive().isEmpty()) {
        ReceivedMessages receivedMessages = new ReceivedMessages(protocol.id());
        Wish spec = new Wish(topic, clients().name("readers"), false);
        inboxes.add(receivedMessages);
        receivers.add(
            protocol.receiver(killable, killable.administrator(), spec, receivedMessages));
      }
    }
    for (ReceivedMessages receivedMessages : inboxes) {
      for (PlainMessage message : messages) {
        receivedMessages.next(message.body());
      }
    }
    for (AutoCloseable receiver : receivers) {
      receiver.close();
    }
  }

  /** A client that sends messages one after another until a send fails. */
  private static final class SendLoop {

    private final ProtocolUnderTest protocol;
    private final Sender sender;
    private final String topic;
    private final List<PlainMessage> acknowledged = new ArrayList<>();
    private @Nullable Exception failure;

    SendLoop(ProtocolUnderTest protocol, Sender sender, String topic) {
      this.protocol = protocol;
      this.sender = sender;
      this.topic = topic;
    }

    void start() {
      Thread.ofVirtual().name(protocol.id() + " sends").start(this::send);
    }

    private void send() {
      try (sender) {
        for (int i = 0; ; i++) {
          PlainMessage message = KitMessages.plain(topic, protocol.id() + " " + i);
          KitClients.deliver(protocol, sender, message);
          synchronized (this) {
            acknowledged.add(message);
          }
        }
      } catch (Exception e) {
        synchronized (this) {
          failure = e;
        }
      }
    }

    synchronized List<PlainMessage> acknowledged() {
      return List.copyOf(acknowledged);
    }

    synchronized @Nullable Exception failure() {
      return failure;
    }

    @Override
    public String toString() {
      return protocol.id();
    }
  }
}
