package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.MaskedFields;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Neither a move nor the view of a delayed message shows an operator a masked field. */
final class MaskedDeadLettersTest {
  private static final String BODY = "{\"iban\":\"DE89\"}";

  @AutoClose
  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(
                  true,
                  Optional.of(
                      new User(
                          "admin",
                          new Secret("admin-secret"),
                          User.Type.SUPER,
                          User.Status.ENABLED)),
                  SecuritySettings.AUDIT_RETENTION,
                  KeyRingSource.NONE,
                  MaskedFields.parse("cards*:iban"))));

  private MessageDesk operator;
  private BrokerAdmin admin;

  @BeforeEach
  void createTopicsAndOperator() {
    Stream.of("cards", "cards-review", "cards-own", "open").forEach(it -> fixture.topic(it, 1));
    Authority authority = fixture.broker.authority();
    authority
        .users()
        .create(
            new User(
                "ann",
                new Secret("ann-secret"),
                User.Type.NORMAL,
                User.Status.ENABLED,
                Set.of(Role.OPERATE)));
    PolicyEntry consumes =
        new PolicyEntry(
            ResourcePattern.parse("Topic:cards-own").orElseThrow(),
            Set.of(Action.SUB, Action.PUB),
            List.of(),
            PolicyEntry.Decision.ALLOW);
    authority.acls().put(new Acl("ann", List.of(consumes), List.of()));
    Caller ann =
        Caller.of(
            authority.principal("ann").orElseThrow(), InetAddress.getLoopbackAddress(), _ -> {});
    admin = BrokerAdmin.of(fixture.broker.as(ann));
    operator = fixture.broker.as(ann).operations().messageAdmin();
  }

  @Test
  void theStoredBodyMovesOnlyToATopicWhereItStaysMasked() {
    fixture.send("cards", BODY);
    PopFixture member = new PopFixture(fixture, "g", "cards");
    BrokerFixture.get(
        member.door().leases().giveUp("g", member.pop(1, 1_000).getFirst().delivery()));

    assertThatThrownBy(() -> moveTo("open")).hasMessageContaining("masked fields");
    assertThatThrownBy(() -> moveTo("cards-own")).hasMessageContaining("Sub Topic:cards");
    moveTo("cards-review");

    assertThat(fixture.bodies("cards-review", 0)).containsExactly(BODY);
  }

  @Test
  void aDelayedMessageIsMasked() {
    fixture.send(Requests.to("cards").property("TIMER_DELAY_SEC", "5").body(BODY));
    String id = operator.delayed(Optional.empty(), Optional.empty(), 1).messages().getFirst().id();

    assertThat(SampleMessages.textOf(operator.delayedMessage(id).orElseThrow().message()))
        .contains("iban")
        .doesNotContain("DE89");
  }

  private void moveTo(String topic) {
    Order order = new Order("g", List.of(new Letter(0, 0)), false, "ann", "");
    admin
        .deadLetters()
        .change(new DeadLetterChange(order, new DeadLetterChange.Move(topic), false));
  }
}
