package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest.Wish;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Verifies that a request without the required permission is rejected and has no effect.
 */
public abstract class RightsContract extends ProtocolContract {

  @ParameterizedTest(name = "{0} sends only where it may")
  @MethodSource("each")
  void nothingIsStoredWithoutTheRight(ProtocolUnderTest protocol) throws Exception {
    String open = topicWithOneMessage("open");
    String closed = topicWithOneMessage("closed");
    Login writer = user("writer", Map.of("Topic:" + open, "Pub", "Group:*", "Pub"));
    Sender sender = clients().sender(protocol, writer);
    KitClients.deliver(protocol, sender, Samples.plain(open, "allowed"));
    Refusal refusal =
        Refusal.of(
            "a message to a topic of others",
            () -> KitClients.deliver(protocol, sender, Samples.plain(closed, "forbidden")));
    assertThat(refusal.reason()).contains(writer.user()).contains(closed);
    KitClients.deliver(protocol, sender, Samples.plain(open, "allowed again"));
    assertThat(clients().server().messages(open)).isEqualTo(3);
    assertThat(clients().server().messages(closed)).isEqualTo(1);
  }

  @ParameterizedTest(name = "{0} asks for the secret")
  @MethodSource("each")
  void nothingIsStoredWithAWrongSecret(ProtocolUnderTest protocol) throws Exception {
    String topic = topicWithOneMessage("secret");
    Login writer = user("forgetful", Map.of("Topic:*", "Pub", "Group:*", "Pub"));
    Login guess = new Login(writer.user(), "a guess");
    Refusal.of(
        "a wrong secret",
        () -> {
          try (Sender sender = protocol.sender(clients().server(), guess)) {
            KitClients.deliver(protocol, sender, Samples.plain(topic, "forbidden"));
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
    Inbox forbidden = new Inbox(protocol.id());
    Wish wish = new Wish(closed, clients().name("readers"), false);
    String said = "nothing";
    try {
      clients().receive(protocol, reader, wish, forbidden);
    } catch (Exception e) {
      // Some clients fail here, and others keep retrying.
      said = e.toString();
    }
    Wish allowed = new Wish(open, clients().name("readers"), false);
    Inbox inbox = clients().inbox(protocol, reader, allowed);
    inbox.next(first(open).body());
    assertThat(forbidden.messages()).as("messages received by a client whose error was: %s", said).isEmpty();
  }

  private Login user(String purpose, Map<String, String> rights) {
    String name = clients().name(purpose);
    Login login = new Login(name, "secret-of-" + name);
    clients().server().addUser(login, rights);
    return login;
  }

  private static PlainMessage first(String topic) {
    return Samples.plain(topic, "first");
  }

  private String topicWithOneMessage(String purpose) throws Exception {
    String topic = clients().name(purpose);
    ProtocolUnderTest sending = protocols().getFirst();
    KitClients.deliver(sending, clients().sender(sending), first(topic));
    return topic;
  }
}
