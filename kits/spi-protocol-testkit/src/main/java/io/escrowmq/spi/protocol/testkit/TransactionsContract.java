package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.testkit.Sender.HeldMessage;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that a half message becomes visible if and only if its transaction was committed. */
public abstract class TransactionsContract extends ProtocolContract {

  private Stream<Named<ProtocolUnderTest>> transactional() {
    return protocols().stream()
        .filter(protocol -> !protocol.cannotSend().containsKey(MessageKind.TRANSACTIONAL))
        .map(ProtocolContract::named);
  }

  @ParameterizedTest(name = "{0} commits", allowZeroInvocations = true)
  @MethodSource("transactional")
  void isVisibleExactlyWhenCommitted(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("committed");
    Sender sender = clients().sender(protocol);
    HeldMessage held = sender.hold(KitMessages.plain(topic, "held"));
    KitClients.deliver(protocol, sender, KitMessages.plain(topic, "after it"));
    assertThat(clients().server().messages(topic)).isEqualTo(1);
    held.commit();
    // Wait for the commit to take effect, because some clients send their first decision as a
    // one-way request.
    KitAwaitility.await("the message is visible")
        .until(() -> clients().server().messages(topic) == 2);

    held.commit();
    assertThat(RejectedCall.of("a rollback after the commit", held::rollback).reason())
        .containsIgnoringCase("commit");
    assertThat(clients().server().messages(topic)).isEqualTo(2);
  }

  @ParameterizedTest(name = "{0} rolls back", allowZeroInvocations = true)
  @MethodSource("transactional")
  void isNeverVisibleAfterARollback(ProtocolUnderTest protocol) throws Exception {
    String topic = clients().name("rolled-back");
    Sender sender = clients().sender(protocol);
    HeldMessage held = sender.hold(KitMessages.plain(topic, "held"));
    held.rollback();
    held.rollback();
    assertThat(RejectedCall.of("a commit after the rollback", held::commit).reason())
        .containsIgnoringCase("roll");
    KitClients.deliver(protocol, sender, KitMessages.plain(topic, "after it"));
    assertThat(clients().server().messages(topic)).isEqualTo(1);
  }
}
