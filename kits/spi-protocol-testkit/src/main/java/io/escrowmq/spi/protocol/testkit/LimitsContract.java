package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that an oversized message is rejected promptly, with an error that states the limit, and
 * without affecting other messages or clients.
 */
public abstract class LimitsContract extends ProtocolContract {

  @ParameterizedTest(name = "{0} has a limit for bodies")
  @MethodSource("each")
  void aBodyBeyondTheLimitIsRefused(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("large-bodies");
    // The body exceeds the limit by 1%, because servers allow a little more than the limit for
    // bodies that compression has enlarged.
    byte[] body = new byte[protocol.mostBodyBytes() + protocol.mostBodyBytes() / 100];
    // Random bytes, so that a client cannot compress the body.
    new java.util.Random(1).nextBytes(body);
    assertRejected(protocol, PlainMessage.of(topic, body), protocol.mostBodyBytes());
  }

  @ParameterizedTest(name = "{0} has a limit for properties")
  @MethodSource("each")
  void propertiesBeyondTheLimitAreRefused(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("large-properties");
    String value = "x".repeat(protocol.mostPropertyBytes());
    assertRejected(
        protocol,
        KitMessages.plain(topic, "large").withProperties(Map.of("name", value)),
        protocol.mostPropertyBytes());
  }

  /**
   * The limit counts bytes, not characters, so a value of multi-byte characters must be rejected
   * although it has fewer characters than the limit.
   */
  @ParameterizedTest(name = "{0} has the same limit in every script")
  @MethodSource("each")
  void propertiesInAnyScriptHaveTheSameLimit(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("wide-properties");
    String value = "字".repeat(protocol.mostPropertyBytes() / 3 + 1);
    assertRejected(
        protocol,
        KitMessages.plain(topic, "wide").withProperties(Map.of("name", value)),
        protocol.mostPropertyBytes());
  }

  private void assertRejected(ProtocolUnderTest protocol, PlainMessage message, int limit)
      throws Exception {
    Sender sender = clients().sender(protocol, "what is too large");
    Sender other = clients().sender(protocol);
    KitClients.deliver(protocol, sender, KitMessages.plain(message.topic(), "before"));
    KitClients.deliver(protocol, other, KitMessages.plain(message.topic(), "before, from another"));
    RejectedCall rejectedCall =
        RejectedCall.of(
            "a message beyond the limit", () -> KitClients.deliver(protocol, sender, message));
    assertThat(rejectedCall.reason()).contains(Integer.toString(limit));
    KitClients.deliver(protocol, sender, KitMessages.plain(message.topic(), "after"));
    KitClients.deliver(protocol, other, KitMessages.plain(message.topic(), "after, from another"));
    assertThat(clients().server().messages(message.topic())).isEqualTo(4);
  }
}
