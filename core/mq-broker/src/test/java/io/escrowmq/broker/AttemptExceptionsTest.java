package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.encryption.KeyRingSource;
import io.escrowmq.broker.lookup.MessageLookup;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.settings.MaskedFields;
import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.MessageDesk.Course;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.messages.MaskedCopy;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A message's history has the exception of each attempt, as far as the reader may see it. */
final class AttemptExceptionsTest {
  @AutoClose
  private final BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withSecurity(
              new SecuritySettings(
                  true,
                  Optional.of(
                      new User(
                          "admin", new Secret("secret"), User.Type.SUPER, User.Status.ENABLED)),
                  Duration.ofDays(1),
                  KeyRingSource.NONE,
                  MaskedFields.parse("cards:pin"))));

  private Message send(String topic) {
    fixture.topic(topic, 1);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("ledger", 2));
    fixture.broker.offsets().commit("ledger", new QueueId(topic, 0), 0);
    fixture.send(Requests.to(topic).key("A").body("{}"));
    return fixture.messages(topic, 0).getLast();
  }

  private void fail(String group, Message message, int level, String text) {
    ConsumerFailure failure = new ConsumerFailure("a.Broke", text);
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBack(
                new SendBackRequest(
                    group, message.position(), "", level, OptionalInt.empty(), 0, failure)));
  }

  private Message nextRetry(String group) {
    fixture.pass(Duration.ofSeconds(2));
    return fixture.messages("%RETRY%" + group, 0).getLast();
  }

  private BrokerServices operator(String name, String... denied) {
    var authority = fixture.broker.authority();
    authority
        .users()
        .create(
            new User(
                name,
                new Secret("secret"),
                User.Type.NORMAL,
                User.Status.ENABLED,
                Set.of(Role.LOOK)));
    for (String resource : denied) {
      PolicyEntry entry =
          new PolicyEntry(
              ResourcePattern.parse(resource).orElseThrow(),
              Set.of(Action.ALL),
              List.of(),
              PolicyEntry.Decision.DENY);
      authority.acls().update(name, acl -> acl.plus(Acl.Policy.CUSTOM, entry));
    }
    return fixture.broker.as(
        Caller.of(
            authority.principal(name).orElseThrow(), InetAddress.getLoopbackAddress(), _ -> {}));
  }

  private static List<Course> courses(BrokerServices reader, Message message) {
    return reader.operations().messageAdmin().courses(message);
  }

  private static List<String> attempts(BrokerServices reader, Message message) {
    return courses(reader, message).getFirst().steps().stream()
        .filter(it -> it.event() != Event.DUE)
        .map(it ->
            "%s %s %s %s"
                .formatted(
                    it.event(),
                    it.attempt(),
                    it.failure().exceptionClass(),
                    it.failure().exceptionMessage())
                .strip())
        .toList();
  }

  @Test
  void eachAttemptHasItsOwnException() {
    Message payment = send("payments");
    fail("ledger", payment, 1, "locked");
    assertThat(attempts(fixture.broker, payment)).containsExactly("GIVEN_BACK 1 a.Broke locked");

    fail("ledger", nextRetry("ledger"), 1, "timeout");
    fail("ledger", nextRetry("ledger"), 1, "closed");
    fixture.restart();

    assertThat(attempts(fixture.broker, payment))
        .containsExactly(
            "GIVEN_BACK 1 a.Broke locked", "GIVEN_BACK 2 a.Broke timeout", "DEAD 3 a.Broke closed");
  }

  @Test
  void aConsumerReceivesAnExceptionOnlyWithADeadLetterOrItsRetry() {
    fail("ledger", send("payments"), 1, "locked");
    Message stored = nextRetry("ledger");
    Message retry = pulled("ledger", stored);
    assertThat(ConsumerFailure.of(stored.propertiesText()).exceptionMessage()).isEqualTo("locked");
    assertThat(retry.propertiesText()).contains("RETRY_TOPIC").doesNotContain("EMQ_EXCEPTION");
    assertThat(retry.position()).isEqualTo(stored.position());
    assertThat(retry.reconsumeTimes()).isOne();

    fail("ledger", retry, -1, "closed");
    Message letter = pulled("refunds", fixture.messages("%DLQ%ledger", 0).getFirst());
    assertThat(letter.property("EMQ_EXCEPTION_MESSAGE")).contains("closed");

    fail("refunds", letter, 1, "no refund");
    assertThat(pulled("refunds", nextRetry("refunds")).property("EMQ_EXCEPTION_MESSAGE"))
        .contains("closed");
  }

  @Test
  void theRetryOfAForwardedDeadLetterKeepsTheLettersException() {
    fail("ledger", send("payments"), -1, "closed");
    failureOfForwarded(fixture.messages("%DLQ%ledger", 0).getFirst());

    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("clerks", 2));
    fail("clerks", fixture.messages("notices", 0).getLast(), 1, "busy");
    assertThat(pulled("clerks", nextRetry("clerks")).property("EMQ_EXCEPTION_MESSAGE"))
        .contains("closed");
  }

  private Message pulled(String group, Message stored) {
    PullRequest request =
        BrokerFixture.pull(
            new FakeConnection(group), stored.queueId(), stored.queueOffset(), 0, "*", group);
    try (PullAnswer answer = BrokerFixture.get(fixture.pull(request))) {
      return answer.messages().getFirst().copy();
    }
  }

  @Test
  void aLongExceptionDoesNotDisplaceLaterAttempts() {
    send("payments");
    fixture.send(Requests.to("payments").key("B").property("note", "n".repeat(7_000)).body("{}"));
    Message payment = fixture.messages("payments", 0).getLast();
    fail("ledger", payment, 1, "x".repeat(1_000));
    fail("ledger", nextRetry("ledger"), 1, "timeout");

    assertThat(attempts(fixture.broker, payment))
        .hasSize(2)
        .endsWith("GIVEN_BACK 2 a.Broke timeout");
  }

  /**
   * Sends a message with all EMQ_ properties of another, as a listener that copies headers does.
   */
  private ConsumerFailure failureOfForwarded(Message received) {
    fixture.topic("notices", 1);
    Requests request = Requests.to("notices").body("{}");
    MessageProperties.parse(received.propertiesText()).entrySet().stream()
        .filter(it -> it.getKey().startsWith("EMQ_"))
        .forEach(it -> request.property(it.getKey(), it.getValue()));
    fixture.send(request);
    return ConsumerFailure.of(fixture.messages("notices", 0).getLast().propertiesText());
  }

  @Test
  void onlyAForwardedDeadLetterTakesItsExceptionToAnotherTopic() {
    fail("ledger", send("cards"), 1, "wrong pin 1234");
    Message retry = nextRetry("ledger");
    assertThat(failureOfForwarded(retry)).isEqualTo(ConsumerFailure.UNKNOWN);

    fail("ledger", retry, -1, "closed");
    assertThat(failureOfForwarded(fixture.messages("%DLQ%ledger", 0).getFirst()))
        .isEqualTo(new ConsumerFailure("a.Broke", "closed"));
  }

  private void failPopped(PopFixture consumer, Delivery delivery, String text) {
    BrokerFixture.get(
        consumer
            .door()
            .reportFailure("ledger", delivery, 100, new ConsumerFailure("a.Broke", text)));
  }

  private static MessageLookup.PopFailures popped(BrokerServices reader, Message message) {
    return BrokerAdmin.of(reader).lookup().popFailures(message);
  }

  private static List<String> poppedTexts(BrokerServices reader, Message message) {
    return popped(reader, message).failures().stream()
        .map(it -> it.step().failure().exceptionMessage())
        .toList();
  }

  @Test
  void eachReportOfAPopConsumerIsKeptOnce() {
    Message card = send("cards");
    PopFixture consumer = new PopFixture(fixture, "ledger", "cards");
    for (String text : List.of("locked", "timeout")) {
      Delivery delivery = consumer.pop(1, 30_000).getFirst().delivery();
      failPopped(consumer, delivery, text);
      failPopped(consumer, delivery, text);
      fixture.pass(Duration.ofSeconds(1));
    }
    fixture.restart();

    assertThat(poppedTexts(fixture.broker, card)).containsExactly("locked", "timeout");
    assertThat(popped(fixture.broker, card).complete()).isTrue();
    assertThat(poppedTexts(operator("ann"), card)).containsOnly(MaskedCopy.WITHHELD_TEXT);
    assertThat(poppedTexts(operator("eve", "Group:ledger"), card)).isEmpty();
    assertThat(poppedTexts(fixture.broker, send("cards"))).isEmpty();
  }

  @Test
  void theLastFailureOfAPopConsumerIsOnlyTheDeadLetter() {
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("ledger", 2));
    Message payment = send("payments");
    PopFixture consumer = new PopFixture(fixture, "ledger", "payments");
    for (String text : List.of("locked", "timeout", "closed")) {
      failPopped(consumer, consumer.pop(1, 30_000).getFirst().delivery(), text);
      fixture.pass(Duration.ofSeconds(1));
    }

    assertThat(poppedTexts(fixture.broker, payment)).containsExactly("locked", "timeout");
    assertThat(attempts(fixture.broker, payment)).containsExactly("DEAD 3 a.Broke closed");
  }

  @Test
  void aStormOfPopFailuresIsBoundedAndAdmitted() {
    Message quiet = send("fees");
    IntStream.range(0, 1_001).forEach(_ -> fixture.send("payments", "{}"));
    PopFixture consumer = new PopFixture(fixture, "ledger", "payments");
    List<Delivery> deliveries = new ArrayList<>();
    while (deliveries.size() < 1_001) {
      List<PopFixture.Got> some = consumer.pop(32, 30_000);
      assertThat(some).isNotEmpty();
      some.forEach(it -> deliveries.add(it.delivery()));
    }
    deliveries.forEach(it -> failPopped(consumer, it, "no database"));

    Delivery last = deliveries.getLast();
    Message omitted = fixture.broker.offsets().look(last.queue(), last.offset(), 1).getFirst();
    assertThat(popped(fixture.broker, omitted))
        .isEqualTo(new MessageLookup.PopFailures(List.of(), false));
    assertThat(popped(fixture.broker, quiet).complete()).isTrue();
  }

  @Test
  void aHandlersRetryKeepsTheExceptionOfTheLetter() {
    fail("ledger", send("payments"), -1, "closed");
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("refunds", 5));
    fail("refunds", fixture.messages("%DLQ%ledger", 0).getFirst(), 1, "no database");
    fail("refunds", nextRetry("refunds"), 1, "no database");

    assertThat(ConsumerFailure.of(nextRetry("refunds").propertiesText()).exceptionMessage())
        .isEqualTo("closed");
  }

  @Test
  void aMaskWithholdsTheTextButNotTheClass() {
    Message card = send("cards");
    fail("ledger", card, 1, "wrong pin 1234");

    assertThat(attempts(operator("ann"), card))
        .containsExactly("GIVEN_BACK 1 a.Broke " + MaskedCopy.WITHHELD_TEXT);
  }

  @Test
  void aDenialHidesTheGroupOrItsExceptions() {
    Message payment = send("payments");
    fail("ledger", payment, 1, "locked");

    assertThat(attempts(operator("ann"), payment)).containsExactly("GIVEN_BACK 1 a.Broke locked");
    assertThat(attempts(operator("bob", "Topic:%DLQ%ledger"), payment))
        .containsExactly("GIVEN_BACK 1");
    assertThat(courses(operator("eve", "Group:ledger"), payment)).isEmpty();
  }
}
