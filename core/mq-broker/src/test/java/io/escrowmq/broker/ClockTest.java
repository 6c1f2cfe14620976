package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RetryPolicy;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.ServerPush.CheckTransaction;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionHandle;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.TransactionServices.EndRequest;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A wall clock that is put right while messages wait for their time. */
final class ClockTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final Duration FIVE_SECONDS = Duration.ofSeconds(5);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void whatWasDueInFiveSecondsIsDueInFiveSecondsWhenTheClockIsPutBack() {
    fixture.topic("t", 1);
    fixture.send("t", "failed");
    fixture.pass(Duration.ofMinutes(1));
    holdForFiveSeconds();
    putBack(HOUR);
    fixture.send(Requests.to("t").body("new").property("DELAY", "2"));
    fixture.pass(FIVE_SECONDS.minusMillis(1));
    assertThat(fixture.bodies("t", 0)).containsExactly("failed");
    fixture.pass(Duration.ofMillis(1));
    assertThat(fixture.bodies("t", 0))
        .containsExactlyInAnyOrder("failed", "level", "ms", "transaction", "new");
    assertThat(fixture.messages("%RETRY%levels", 0)).hasSize(1);
    assertThat(fixture.messages("%RETRY%policy", 0)).hasSize(1);
  }

  @Test
  void alsoWhenThatWasWhileTheServerWasDown() {
    fixture.topic("t", 1);
    fixture.send("t", "failed");
    holdForFiveSeconds();
    fixture.broker.close();
    putBack(HOUR);
    fixture.restart();
    fixture.pass(FIVE_SECONDS);
    assertThat(fixture.bodies("t", 0))
        .containsExactlyInAnyOrder("failed", "level", "ms", "transaction");
    fixture.send(Requests.to("t").body("long").property("TIMER_DELAY_SEC", "7200"));
    fixture.restart();
    fixture.pass(HOUR.multipliedBy(2).minusMillis(1));
    assertThat(fixture.bodies("t", 0)).doesNotContain("long");
    fixture.pass(Duration.ofMillis(1));
    assertThat(fixture.bodies("t", 0)).contains("long");
  }

  @Test
  void aLongDelayOfALongRunIsNotMadeLonger() {
    fixture.topic("t", 1);
    fixture.send(Requests.to("t").body("m").property("TIMER_DELAY_SEC", "14400"));
    fixture.pass(HOUR.multipliedBy(3));
    putBack(HOUR);
    fixture.pass(HOUR.minusMillis(1));
    assertThat(fixture.bodies("t", 0)).isEmpty();
    fixture.pass(Duration.ofMillis(1));
    assertThat(fixture.bodies("t", 0)).containsExactly("m");
  }

  @Test
  void whatTheRightClockPlannedAndWhatNamedItsTimeStays() {
    fixture.topic("t", 1);
    long startMs = fixture.time.nowMs();
    fixture.send(Requests.to("t").body("planned before").property("TIMER_DELAY_SEC", "7200"));
    fixture.broker.close();
    fixture.time.stepWallTo(startMs + HOUR.toMillis());
    fixture.restart();
    fixture.send(
        Requests.to("t")
            .body("named")
            .property("TIMER_DELIVER_MS", "" + (startMs + HOUR.multipliedBy(2).toMillis())));
    fixture.pass(Duration.ofSeconds(10));
    putBack(HOUR);
    fixture.pass(HOUR.multipliedBy(2).minusSeconds(10).minusMillis(1));
    assertThat(fixture.bodies("t", 0)).isEmpty();
    fixture.pass(Duration.ofMillis(1));
    assertThat(fixture.bodies("t", 0)).containsExactlyInAnyOrder("planned before", "named");
  }

  @Test
  void aClockThatLeapsAheadMakesNothingOld() {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig(
                "t",
                1,
                1,
                TopicConfig.READ | TopicConfig.WRITE,
                0,
                false,
                Map.of("reserve.time", "2")));
    fixture.send("t", "m");
    putBack(Duration.ofDays(-2));
    fixture.pass(HOUR.multipliedBy(2).minusMinutes(2));
    assertThat(fixture.bodies("t", 0)).containsExactly("m");
    fixture.pass(Duration.ofMinutes(4));
    assertThat(fixture.bodies("t", 0)).as("two hours were seen").isEmpty();
  }

  @Test
  void poppedMessagesComeBackInTime() {
    fixture.topic("t", 1);
    fixture.send("t", "m");
    PopFixture member = new PopFixture(fixture, "g", "t");
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 16));
    assertThat(member.pop(1, FIVE_SECONDS.toMillis())).hasSize(1);
    putBack(HOUR);
    fixture.pass(FIVE_SECONDS.minusMillis(1));
    assertThat(member.pop(1, FIVE_SECONDS.toMillis())).isEmpty();
    fixture.pass(Duration.ofMillis(1));
    assertThat(member.pop(1, FIVE_SECONDS.toMillis())).hasSize(1);
    putBack(HOUR);
    fixture.restart();
    assertThat(member.pop(1, FIVE_SECONDS.toMillis())).isEmpty();
    fixture.pass(FIVE_SECONDS);
    assertThat(member.pop(1, FIVE_SECONDS.toMillis())).hasSize(1);
  }

  @Test
  void producersAreAskedInTime() {
    fixture.topic("t", 1);
    FakeConnection producer = new FakeConnection("p");
    fixture.broker.groups().heartbeat(producer, BrokerFixture.producer("p", "producers"));
    fixture.send(Requests.to("t").key("K").property("TRAN_MSG", "true"));
    putBack(HOUR);
    fixture.pass(Duration.ofSeconds(6));
    // The thread that asks may have looked for what is due before it heard of the clock: then it
    // looks again some seconds later.
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> {
          fixture.pass(Duration.ofMillis(100));
          return producer.pushes(CheckTransaction.class).size() == 1;
        });
    assertThat(fixture.time.nowMs()).isLessThan(ManualTimeSource.START_MS);
  }

  /** A message by level, one by milliseconds, two retries and a committed transaction. */
  private void holdForFiveSeconds() {
    fixture.send(Requests.to("t").body("level").property("DELAY", "2"));
    fixture.send(Requests.to("t").body("ms").property("TIMER_DELAY_MS", "5000"));
    SendReceipt half =
        fixture.send(
            Requests.to("t")
                .body("transaction")
                .key("K")
                .property("TRAN_MSG", "true")
                .property("TIMER_DELAY_SEC", "5"));
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .transactions()
            .end(
                new EndRequest(
                    new TransactionHandle(half.queueOffset(), half.positions().getFirst()),
                    "producers",
                    "p",
                    "",
                    Decision.COMMIT,
                    false,
                    true)));
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("levels", 16));
    giveBack("levels", 2);
    fixture
        .broker
        .operations()
        .groups()
        .createOrUpdate(
            new GroupConfig(
                "policy",
                true,
                true,
                false,
                true,
                1,
                16,
                Map.of(),
                Map.of(),
                new RetryPolicy.Customized(List.of(FIVE_SECONDS.toMillis()))));
    giveBack("policy", 0);
  }

  private void giveBack(String group, int level) {
    Message failed = fixture.messages("t", 0).getFirst();
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBack(
                new SendBackRequest(group, failed.position(), "", level, OptionalInt.empty())));
  }

  private void putBack(Duration by) {
    fixture.time.stepWallTo(fixture.time.nowMs() - by.toMillis());
  }
}
