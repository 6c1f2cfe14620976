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
 * Verifies that acknowledged messages survive a kill or a shutdown of the server, and that clients notice it. All protocols run concurrently on a dedicated server.
 */
@Execution(ExecutionMode.SAME_THREAD)
public abstract class LifeContract extends ProtocolContract {

  private static final int ENOUGH = 20;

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
    ServerUnderTest.Mortal mortal = server.orElseThrow();
    keepsWhatItAcknowledged(clients().name("killed"), mortal, mortal::kill);
  }

  @Test
  void whatWasAcknowledgedOutlivesAStop() throws Exception {
    ServerUnderTest.Mortal mortal = server.orElseThrow();
    keepsWhatItAcknowledged(clients().name("stopped"), mortal, mortal::stop);
  }

  private void keepsWhatItAcknowledged(String topic, ServerUnderTest.Mortal mortal, Runnable end)
      throws Exception {
    List<Outflow> outflows = new ArrayList<>();
    for (ProtocolUnderTest protocol : protocols()) {
      Sender sender = protocol.sender(mortal, mortal.administrator());
      outflows.add(new Outflow(protocol, sender, topic));
    }
    outflows.forEach(Outflow::start);
    for (Outflow outflow : outflows) {
      Patience.await(outflow + " sends")
          .until(() -> outflow.acknowledged().size() >= ENOUGH || outflow.failure() != null);
      assertThat(outflow.failure()).as("%s before the end", outflow).isNull();
    }
    end.run();
    for (Outflow outflow : outflows) {
      Patience.await(outflow + " notices that the server has stopped").until(() -> outflow.failure() != null);
    }
    mortal.restart();
    List<PlainMessage> acknowledged =
        outflows.stream().flatMap(outflow -> outflow.acknowledged().stream()).toList();
    assertAllReceive(topic, mortal, acknowledged);
  }

  private void assertAllReceive(
      String topic, ServerUnderTest.Mortal mortal, List<PlainMessage> messages) throws Exception {
    List<Inbox> inboxes = new ArrayList<>();
    List<AutoCloseable> receivers = new ArrayList<>();
    for (ProtocolUnderTest protocol : protocols()) {
      if (protocol.cannotReceive().isEmpty()) {
        Inbox inbox = new Inbox(protocol.id());
        Wish wish = new Wish(topic, clients().name("readers"), false);
        inboxes.add(inbox);
        receivers.add(protocol.receiver(mortal, mortal.administrator(), wish, inbox));
      }
    }
    for (Inbox inbox : inboxes) {
      for (PlainMessage message : messages) {
        inbox.next(message.body());
      }
    }
    for (AutoCloseable receiver : receivers) {
      receiver.close();
    }
  }

  /**
   * A client that sends messages one after another until a send fails.
   */
  private static final class Outflow {

    private final ProtocolUnderTest protocol;
    private final Sender sender;
    private final String topic;
    private final List<PlainMessage> acknowledged = new ArrayList<>();
    private @Nullable Exception failure;

    Outflow(ProtocolUnderTest protocol, Sender sender, String topic) {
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
          PlainMessage message = Samples.plain(topic, protocol.id() + " " + i);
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
