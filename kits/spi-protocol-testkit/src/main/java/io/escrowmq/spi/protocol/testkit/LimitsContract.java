package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What is too large is refused soon, with the limit, and does nobody any harm. */
public abstract class LimitsContract extends ProtocolContract {

  @ParameterizedTest(name = "{0} has a limit for bodies")
  @MethodSource("each")
  void aBodyBeyondTheLimitIsRefused(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("large-bodies");
    // Servers tolerate a little more, because compression can make a body longer.
    byte[] body = new byte[protocol.mostBodyBytes() + protocol.mostBodyBytes() / 100];
    // Nothing that a client could make small.
    new java.util.Random(1).nextBytes(body);
    refuses(protocol, PlainMessage.of(topic, body), protocol.mostBodyBytes());
  }

  @ParameterizedTest(name = "{0} has a limit for properties")
  @MethodSource("each")
  void propertiesBeyondTheLimitAreRefused(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("large-properties");
    String value = "x".repeat(protocol.mostPropertyBytes());
    refuses(
        protocol,
        Samples.plain(topic, "large").withProperties(Map.of("name", value)),
        protocol.mostPropertyBytes());
  }

  /** The limit is one of bytes: these are fewer characters. */
  @ParameterizedTest(name = "{0} has the same limit in every script")
  @MethodSource("each")
  void propertiesInAnyScriptHaveTheSameLimit(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("wide-properties");
    String value = "字".repeat(protocol.mostPropertyBytes() / 3 + 1);
    refuses(
        protocol,
        Samples.plain(topic, "wide").withProperties(Map.of("name", value)),
        protocol.mostPropertyBytes());
  }

  private void refuses(ProtocolUnderTest protocol, PlainMessage message, int limit)
      throws Exception {
    Sender sender = clients().sender(protocol, "what is too large");
    Sender other = clients().sender(protocol);
    KitClients.deliver(protocol, sender, Samples.plain(message.topic(), "before"));
    KitClients.deliver(protocol, other, Samples.plain(message.topic(), "before, from another"));
    Refusal refusal =
        Refusal.of(
            "a message beyond the limit", () -> KitClients.deliver(protocol, sender, message));
    assertThat(refusal.reason()).contains(Integer.toString(limit));
    KitClients.deliver(protocol, sender, Samples.plain(message.topic(), "after"));
    KitClients.deliver(protocol, other, Samples.plain(message.topic(), "after, from another"));
    assertThat(clients().server().messages(message.topic())).isEqualTo(4);
  }
}
