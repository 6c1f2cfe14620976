package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.ReceivedMessages.Arrival;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Sends every kind of message from every protocol to every other protocol and to itself.
 * Unsupported combinations appear in the test names, and the suite verifies that they are rejected.
 */
public abstract class KindsContract extends ProtocolContract {

  private static final String TOPIC = "kit-kinds";

  private final Map<String, ReceivedMessages> inboxes = new HashMap<>();

  private Stream<Arguments> pairs() {
    return clients().allProtocols().stream()
        .flatMap(from ->
            clients().allProtocols().stream()
                .filter(to -> protocols().contains(from) || protocols().contains(to))
                .filter(to -> to.cannotReceive().isEmpty())
                .map(to -> List.of(from, to)))
        .flatMap(pair ->
            Arrays.stream(MessageKind.values())
                .filter(kind -> !pair.getFirst().cannotSend().containsKey(kind))
                .map(kind -> Arguments.of(named(pair.getFirst()), named(pair.getLast()), kind)));
  }

  @ParameterizedTest(name = "{2} from {0} to {1}")
  @MethodSource("pairs")
  void arrivesAsItWasSent(ProtocolUnderTest from, ProtocolUnderTest to, MessageKind kind)
      throws Exception {
    PlainMessage sent = KitMessages.of(kind, TOPIC, clients().name(kind + " for " + to.id()));
    Sender sender = clients().sender(from);
    switch (kind) {
      case BATCHED -> sender.sendBatch(List.of(KitMessages.plain(TOPIC, "before"), sent));
      case TRANSACTIONAL -> sender.hold(sent).commit();
      case PLAIN, LONG, DESCRIBED, ORDERED, DELAYED -> sender.send(sent);
    }
    Arrival arrival = inbox(to).next(sent.body());
    assertThat(arrival.message().withDeliverAtMs(0)).isEqualTo(sent.withDeliverAtMs(0));
    assertThat(arrival.atMs()).as("delivery time").isGreaterThanOrEqualTo(sent.deliverAtMs());
  }

  /**
   * Returns the messages collected by the protocol's only receiver, which all tests of this suite
   * share.
   */
  private ReceivedMessages inbox(ProtocolUnderTest protocol) throws Exception {
    synchronized (inboxes) {
      ReceivedMessages known = inboxes.get(protocol.id());
      if (known == null) {
        known = clients().inbox(protocol, TOPIC, false);
        inboxes.put(protocol.id(), known);
      }
      return known;
    }
  }

  private Stream<Arguments> unsendable() {
    return protocols().stream()
        .flatMap(protocol ->
            protocol.cannotSend().entrySet().stream()
                .map(missing ->
                    Arguments.of(named(protocol), missing.getKey(), missing.getValue())));
  }

  @ParameterizedTest(name = "{0} cannot send {1}: {2}", allowZeroInvocations = true)
  @MethodSource("unsendable")
  void whatCannotBeSentIsRefused(ProtocolUnderTest protocol, MessageKind kind, String reason)
      throws Exception {
    String topic = clients().name("unsendable");
    PlainMessage message = KitMessages.of(kind, topic, "never");
    assertThat(reason).isNotBlank();
    Sender sender = clients().sender(protocol);
    assertThatThrownBy(
            () -> {
              switch (kind) {
                case BATCHED -> sender.sendBatch(List.of(message, message));
                case TRANSACTIONAL -> sender.hold(message);
                case PLAIN, LONG, DESCRIBED, ORDERED, DELAYED -> sender.send(message);
              }
            })
        .isInstanceOf(Exception.class);
    assertThat(clients().server().messages(topic)).isZero();
  }

  private Stream<Arguments> deaf() {
    return protocols().stream()
        .flatMap(protocol ->
            protocol.cannotReceive().stream().map(reason -> Arguments.of(named(protocol), reason)));
  }

  @ParameterizedTest(name = "{0} cannot receive: {1}", allowZeroInvocations = true)
  @MethodSource("deaf")
  void whatCannotReceiveIsRefused(ProtocolUnderTest protocol, String reason) {
    assertThat(reason).isNotBlank();
    assertThatThrownBy(() -> clients().inbox(protocol, clients().name("unreceivable"), false))
        .isInstanceOf(Exception.class);
  }
}
