package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest.Wish;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that a request without the required permission is rejected and has no effect. */
public abstract class RightsContract extends ProtocolContract {

  @ParameterizedTest(name = "{0} sends only where it may")
  @MethodSource("each")
  void nothingIsStoredWithoutTheRight(ProtocolUnderTest protocol) throws Exception {
    String open = topicWithOneMessage("open");
    String closed = topicWithOneMessage("closed");
    Login writer = user("writer", Map.of("Topic:" + open, "Pub", "Group:*", "Pub"));
    Sender sender = clients().sender(protocol, writer);
    KitClients.deliver(protocol, sender, KitMessages.plain(open, "allowed"));
    RejectedCall rejectedCall =
        RejectedCall.of(
            "a message to a topic without permission",
            () -> KitClients.deliver(protocol, sender, KitMessages.plain(closed, "forbidden")));
    assertThat(rejectedCall.reason()).contains(writer.user()).contains(closed);
    KitClients.deliver(protocol, sender, KitMessages.plain(open, "allowed again"));
    assertThat(clients().server().messages(open)).isEqualTo(3);
    assertThat(clients().server().messages(closed)).isEqualTo(1);
  }

  @ParameterizedTest(name = "{0} asks for the secret")
  @MethodSource("each")
  void nothingIsStoredWithAWrongSecret(ProtocolUnderTest protocol) throws Exception {
    String topic = topicWithOneMessage("secret");
    Login writer = user("forgetful", Map.of("Topic:*", "Pub", "Group:*", "Pub"));
    Login guess = new Login(writer.user(), "a guess");
    RejectedCall.of(
        "a wrong secret",
        () -> {
          try (Sender sender = protocol.sender(clients().server(), guess)) {
            KitClients.deliver(protocol, sender, KitMessages.plain(topic, "forbidden"));
          }
        });
    assertThat(clients().server().messages(topic)).isEqualTo(1);
  }

  @ParameterizedTest(name = "{0} receives only where it may", allowZeroInvocations = true)
  @MethodSource("receivers")
  void nothingIsReadWithoutTheRight(ProtocolUnderTest protocol) throws Exception {
    String open = topicWithOneMessage("readable");
    String closed = topicWithOneMessage("unreadable");
    Login reader = user("reader", Map.of("Topic:" + open, "Sub", "Group:*", "Sub"));
    ReceivedMessages forbidden = new ReceivedMessages(protocol.id());
    Wish spec = new Wish(closed, clients().name("readers"), false);
    String error = "nothing";
    try {
      clients().receive(protocol, reader, spec, forbidden);
    } catch (Exception e) {
      // Some clients throw when a subscription is denied, and others keep retrying. In both cases
      // the client must receive no message.
      error = e.toString();
    }
    Wish allowed = new Wish(open, clients().name("readers"), false);
    ReceivedMessages receivedMessages = clients().inbox(protocol, reader, allowed);
    receivedMessages.next(first(open).body());
    assertThat(forbidden.messages())
        .as("messages received by a client whose error was: %s", error)
        .isEmpty();
  }

  private Login user(String purpose, Map<String, String> permissions) {
    String name = clients().name(purpose);
    Login login = new Login(name, "secret-of-" + name);
    clients().server().addUser(login, permissions);
    return login;
  }

  private static PlainMessage first(String topic) {
    return KitMessages.plain(topic, "first");
  }

  private String topicWithOneMessage(String purpose) throws Exception {
    String topic = clients().name(purpose);
    ProtocolUnderTest sending = protocols().getFirst();
    KitClients.deliver(sending, clients().sender(sending), first(topic));
    return topic;
  }
}
