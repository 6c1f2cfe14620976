package io.escrowmq.broker;

import static io.escrowmq.broker.PopFixture.bodies;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.Delivery.Outcome;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What consumers do with messages that they have: hold them, or give them up. */
final class PopLeasesTest {

  private static final long MINUTE = 60_000;

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture member = new PopFixture(fixture, "g", "t");

  @BeforeEach
  void start() {
    fixture.topic("t", 1);
    fixture.send("t", "a");
    fixture.send("t", "b");
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  private List<Outcome> hold(long ms, Got... some) {
    List<Delivery> deliveries = List.of(some).stream().map(Got::delivery).toList();
    return BrokerFixture.get(member.door().leases().hold("g", deliveries, ms));
  }

  private Outcome giveUp(Got one) {
    return BrokerFixture.get(member.door().leases().giveUp("g", one.delivery()));
  }

  @Test
  void suspendedDeliveriesUseNoAttemptsEvenAcrossRestarts() {
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 0));
    for (int round = 0; round < 4; round++) {
      PopFixture.Got got = (round < 2 ? member : member.ordered("")).pop(1, MINUTE).getFirst();
      assertThat(got.body()).isEqualTo("a");
      assertThat(got.reconsumeTimes()).isZero();
      BrokerFixture.get(member.door().leases().suspend("g", got.delivery(), round * 1_000L));
      fixture.restart();
      fixture.pass(Duration.ofSeconds(round));
    }
    assertThat(member.deadLetters()).isEmpty();
  }

  @Test
  void whatIsHeldStaysAndKeepsItsDelivery() {
    List<Got> got = member.pop(2, MINUTE);
    fixture.pass(Duration.ofMillis(MINUTE - 1_000));
    assertThat(hold(MINUTE, got.getFirst())).containsExactly(Outcome.DONE);
    fixture.pass(Duration.ofMillis(MINUTE - 1_000));

    assertThat(member.pop(2, MINUTE)).as("handed over together, held together").isEmpty();
    assertThat(member.ack(got.getFirst())).isEqualTo(Outcome.DONE);
    fixture.pass(Duration.ofSeconds(2));
    assertThat(bodies(member.pop(2, MINUTE))).containsExactly("b");
  }

  @Test
  void nobodyHoldsWhatAnotherConsumerGotSince() {
    List<Got> first = member.pop(2, MINUTE);
    fixture.pass(Duration.ofMillis(MINUTE));
    List<Got> second = member.pop(2, MINUTE);

    assertThat(hold(2 * MINUTE, first.getFirst())).containsExactly(Outcome.STALE);
    assertThat(giveUp(first.getFirst())).isEqualTo(Outcome.STALE);
    assertThat(member.ack(second.getFirst())).isEqualTo(Outcome.DONE);
    assertThat(member.deadLetters()).isEmpty();
  }

  @Test
  void whatIsGivenBackIsThereAtOnce() {
    List<Got> got = member.pop(2, MINUTE);
    var waiting = member.wait(2, MINUTE, MINUTE).toCompletableFuture();
    assertThat(waiting).isNotDone();
    assertThat(hold(0, got.getFirst())).containsExactly(Outcome.DONE);
    assertThat(bodies(waiting.join())).containsExactly("a", "b");
  }

  @Test
  void whatComesBackBeforeThatIsWrittenIsNotOverlooked() {
    List<Got> got = member.pop(1, MINUTE);
    assertThat(bodies(member.pop(1, 2 * MINUTE))).containsExactly("b");
    var waiting = member.wait(1, MINUTE, MINUTE).toCompletableFuture();
    fixture.storage.meanwhile(() -> fixture.pass(Duration.ofMillis(20)));
    assertThat(member.change(got.getFirst(), 10).outcome()).isEqualTo(Outcome.DONE);
    fixture.storage.meanwhile(() -> {});
    fixture.pass(Duration.ofMillis(1));
    assertThat(waiting).isDone();
    assertThat(bodies(waiting.join())).containsExactly("a");
  }

  @Test
  void theFailureOfTheLastAttemptMakesOneDeadLetterWithoutAnAcknowledgement() {
    ConsumerFailure failure = new ConsumerFailure("bank.NoFunds", "5 cents short");
    for (int attempt = 1; attempt <= 17; attempt++) {
      assertThat(member.deadLetters()).isEmpty();
      Delivery delivery = member.pop(1, MINUTE).getFirst().delivery();
      for (int repeat = 0; repeat < 2; repeat++) {
        BrokerFixture.get(member.door().reportFailure("g", delivery, 1_000, failure));
      }
      fixture.pass(Duration.ofMillis(MINUTE));
    }

    assertThat(bodies(member.pop(2, MINUTE))).containsExactly("b");
    assertThat(member.deadLetters())
        .extracting(it -> ConsumerFailure.of(it.propertiesText()))
        .containsExactly(failure);
  }

  @Test
  void whatIsGivenUpIsADeadLetterOnce() {
    List<Got> got = member.pop(2, MINUTE);
    assertThat(giveUp(got.getFirst())).isEqualTo(Outcome.DONE);
    assertThat(giveUp(got.getFirst())).as("sent again").isEqualTo(Outcome.DONE);

    assertThat(member.deadLetters()).hasSize(1);
    fixture.pass(Duration.ofMillis(MINUTE));
    assertThat(bodies(member.pop(2, MINUTE))).containsExactly("b");
  }

  @Test
  void whatAPopTakesForAUserWhoHasJustLostItsRightGoesBackAtOnce() {
    User admin =
        new User("admin", new Secret("secret-of-admin"), User.Type.SUPER, User.Status.ENABLED);
    SecuritySettings users = new SecuritySettings(true, Optional.of(admin), Duration.ofDays(30));
    try (BrokerFixture secured = BrokerFixture.start(BrokerSettings.DEFAULT.withSecurity(users))) {
      secured.topic("work", 1);
      User ann =
          new User("ann", new Secret("secret-of-ann"), User.Type.NORMAL, User.Status.ENABLED);
      secured.broker.authority().users().create(ann);
      secured.broker.authority().acls().put(mayConsume("Topic:work", "Group:shift"));
      Caller caller =
          Caller.of(
              secured.broker.authority().principal("ann").orElseThrow(),
              InetAddress.getLoopbackAddress(),
              _ -> {});
      PopFixture member = new PopFixture(secured, "shift", "work");
      CompletionStage<PopAnswer> waiting =
          secured.broker.as(caller).consuming().popping().pop(member.request(1, 60_000, 10_000));

      secured.broker.authority().acls().put(mayConsume("Topic:work"));
      secured.send("work", "for the others");

      assertThat(BrokerFixture.codeOf(() -> BrokerFixture.get(waiting)))
          .isEqualTo(ErrorCode.NO_PERMISSION);
      assertThat(member.pop(1, 60_000))
          .extracting(PopFixture.Got::body)
          .containsExactly("for the others");
    }
  }

  private static Acl mayConsume(String... resources) {
    List<PolicyEntry> entries =
        Stream.of(resources)
            .map(it ->
                new PolicyEntry(
                    ResourcePattern.parse(it).orElseThrow(),
                    Set.of(Action.SUB),
                    List.of(),
                    PolicyEntry.Decision.ALLOW))
            .toList();
    return new Acl("ann", entries, List.of());
  }
}
