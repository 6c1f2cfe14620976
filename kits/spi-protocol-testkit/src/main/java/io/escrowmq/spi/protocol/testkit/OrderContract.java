package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that messages with the same ordering key arrive in the order in which they were sent.
 */
public abstract class OrderContract extends ProtocolContract {

  private static final String TOPIC = "kit-order";
  private static final int KEYS = 3;
  private static final int ROUNDS = 10;

  private final List<PlainMessage> sent = new ArrayList<>();

  @BeforeAll
  final void send() throws Exception {
    for (ProtocolUnderTest from : clients().allProtocols()) {
      Sender sender = clients().sender(from);
      for (int i = 0; i < KEYS * ROUNDS; i++) {
        PlainMessage message =
            KitMessages.plain(TOPIC, from.id() + " " + i).withOrderingKey(from.id() + i % KEYS);
        KitClients.deliver(from, sender, message);
        sent.add(message);
      }
    }
  }

  @ParameterizedTest(name = "{0} receives in order", allowZeroInvocations = true)
  @MethodSource("receivers")
  void keysKeepTheirOrder(ProtocolUnderTest to) throws Exception {
    ReceivedMessages receivedMessages = clients().inbox(to, TOPIC, true);
    for (PlainMessage message : sent) {
      receivedMessages.next(message.body());
    }
    for (String key : sent.stream().map(PlainMessage::orderingKey).distinct().toList()) {
      assertThat(titles(receivedMessages.messages(), key))
          .as("with %s", key)
          .isEqualTo(titles(sent, key));
    }
  }

  private static List<String> titles(List<PlainMessage> messages, String orderingKey) {
    return messages.stream()
        .filter(message -> message.orderingKey().equals(orderingKey))
        .map(message -> KitMessages.title(message.body()))
        .toList();
  }
}
