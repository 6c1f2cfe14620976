package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.engine.Receipts;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A write that commits after its deadline changes the broker's memory like a timely one. */
final class LateCommitTest {

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void start() {
    fixture.topic("orders", 1);
    fixture.pass(Duration.ofMillis(1));
  }

  @Test
  void aRepeatedDelayedMessageIsNeitherLateNorOvertaken() {
    commitLate(() -> sendDelayed("first"));
    sendDelayed("first");
    sendDelayed("second");
    fixture.pass(Duration.ofSeconds(1));
    assertThat(fixture.bodies("orders", 0)).containsExactly("first", "second");
  }

  @Test
  void aRepeatedSendBackIsOneRetry() {
    fixture.send("orders", "m");
    new PopFixture(fixture, "g", "orders").pop(1, 60_000);
    SendBackRequest request =
        new SendBackRequest(
            "g", fixture.messages("orders", 0).getFirst().position(), "", 1, OptionalInt.empty());
    commitLate(() -> get(fixture.broker.sending().sendBack(request)));
    get(fixture.broker.sending().sendBack(request));
    fixture.pass(Duration.ofSeconds(1));
    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("m");
  }

  @Test
  void aLateDeadLetterTopicDoesNotCountAsItsDeadLetter() {
    fixture.send("orders", "m");
    new PopFixture(fixture, "g", "orders").pop(1, 60_000);
    SendBackRequest request =
        new SendBackRequest(
            "g", fixture.messages("orders", 0).getFirst().position(), "", -1, OptionalInt.empty());
    commitLate(() -> get(fixture.broker.sending().sendBack(request)));
    assertThat(fixture.broker.topics().configured("%DLQ%g")).isPresent();
    get(fixture.broker.sending().sendBack(request));
    assertThat(fixture.bodies("%DLQ%g", 0)).containsExactly("m");
  }

  @Test
  void aTopicStaysClosedUntilItsDeletionIsKnown() {
    fixture.broker.catalog().refresh();
    commitLate(() -> fixture.topic("orders", 3));
    assertThat(fixture.broker.topics().configured("orders")).contains(TopicConfig.of("orders", 3));
    fixture.pass(Duration.ofSeconds(1));
    missDeadline(() -> fixture.broker.topics().delete("orders"));
    assertThat(codeOf(() -> fixture.topic("orders", 2))).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(codeOf(() -> fixture.send("orders", "m"))).isEqualTo(ErrorCode.OVERLOADED);
    fixture.storage.goOn();
    assertThat(fixture.broker.topics().configured("orders")).isEmpty();
  }

  @Test
  void aTopicIsNotDeletedBesideAnOverdueSend() {
    missDeadline(() -> fixture.send("orders", "m"));
    assertThat(codeOf(() -> fixture.broker.topics().delete("orders")))
        .isEqualTo(ErrorCode.OVERLOADED);
    fixture.storage.goOn();
    fixture.broker.topics().delete("orders");
    assertThat(fixture.bodies("orders", 0)).isEmpty();
  }

  @Test
  void usersFollowTheStore() {
    Authority authority = fixture.broker.authority();
    commitLate(() ->
        authority
            .users()
            .create(
                new User("ann", new Secret("a secret"), User.Type.NORMAL, User.Status.ENABLED)));
    assertThat(authority.principal("ann")).isPresent();
    commitLate(() -> authority.users().delete("ann"));
    assertThat(authority.principal("ann")).isEmpty();
  }

  @Test
  void aDeletedGroupAlsoLosesItsRetryTopic() {
    PopFixture member = new PopFixture(fixture, "g", "orders");
    commitLate(() -> member.pop(1, 60_000));
    assertThat(fixture.broker.topics().configured("%RETRY%g")).isPresent();
    commitLate(() -> fixture.broker.operations().groups().delete("g", false));
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> fixture.broker.topics().configured("%RETRY%g").isEmpty());
  }

  @Test
  void theRemainingStepsWaitForTheOtherOverdueWrites() {
    new PopFixture(fixture, "g", "orders").pop(1, 60_000);
    missDeadline(() -> fixture.broker.operations().groups().delete("g", false));
    AtomicInteger writes = new AtomicInteger();
    fixture.storage.meanwhile(() -> {
      if (writes.getAndIncrement() == 0) {
        throw Receipts.behindOverdueWrite();
      }
    });
    fixture.storage.goOn();
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> fixture.broker.topics().configured("%RETRY%g").isEmpty());
  }

  @Test
  void anAcknowledgedMessageIsNotPoppedAgain() {
    fixture.send("orders", "m");
    PopFixture member = new PopFixture(fixture, "g", "orders").queue(0);
    PopFixture.Got got = member.pop(1, 10_000).getFirst();
    missDeadline(() -> member.ack(got));
    assertThat(codeOf(() -> member.pop(1, 10_000))).isEqualTo(ErrorCode.OVERLOADED);
    fixture.storage.goOn();
    fixture.pass(Duration.ofSeconds(11));
    assertThat(member.pop(1, 10_000)).isEmpty();
  }

  private void sendDelayed(String body) {
    get(
        fixture
            .broker
            .sending()
            .sendOnce(
                Requests.to("orders").body(body).property("DELAY", "1").build(),
                SendServices.SendKey.of(body)));
  }

  private void missDeadline(Runnable request) {
    fixture.storage.missDeadline();
    assertThat(codeOf(request)).isEqualTo(ErrorCode.STORE_UNAVAILABLE);
  }

  private void commitLate(Runnable request) {
    missDeadline(request);
    fixture.storage.goOn();
  }
}
