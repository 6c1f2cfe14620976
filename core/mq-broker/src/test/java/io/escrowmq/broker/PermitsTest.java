package io.escrowmq.broker;

import static io.escrowmq.spi.protocol.readers.PermitRequest.Step.PROBE;
import static io.escrowmq.spi.protocol.readers.PermitRequest.Step.RESUME;
import static io.escrowmq.spi.protocol.readers.PermitRequest.Step.WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.members.Outage;
import io.escrowmq.broker.topics.GroupRateLimiter;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.protocol.readers.PermitRequest.Calls;
import io.escrowmq.spi.protocol.readers.PermitRequest.Schedule;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The rate and the probes that the instances of a listener share. */
final class PermitsTest {
  private static final long SECOND = 1_000_000_000;
  private static final ConsumerFailure DOWN = new ConsumerFailure("ProviderDown", "503");

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void prepare() {
    fixture.topic("orders", 1);
    fixture.topic("refunds", 1);
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 3));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private PermitRequest.Result ask(PermitRequest.Subject subject, String... topics) {
    return fixture.broker.groups().permit(new PermitRequest("g", List.of(topics), subject));
  }

  private PermitRequest.Result paused(String reader, long pausedMs) {
    return ask(new PermitRequest.Paused(reader, pausedMs, DOWN, 1_000), "orders");
  }

  private Optional<Outage> outage() {
    return BrokerAdmin.of(fixture.broker).groups().status("g").outage();
  }

  @Test
  void callsAreSpacedAlsoAfterAnIdleTimeAndBelowOneASecond() {
    long interval = 4 * SECOND;
    assertThat(ask(new Calls(2, interval), "orders")).isEqualTo(new Schedule(2, 0, interval));
    fixture.pass(Duration.ofSeconds(2));
    assertThat(ask(new Calls(1, interval), "orders"))
        .isEqualTo(new Schedule(1, 6 * SECOND, interval));
    fixture.pass(Duration.ofMinutes(1));
    assertThat(ask(new Calls(1, interval), "orders")).isEqualTo(new Schedule(1, 0, interval));
    assertThat(ask(new Calls(1, interval), "orders"))
        .isEqualTo(new Schedule(1, interval, interval));
  }

  @Test
  void anInstanceThatKeepsRestartingPostponesNoCall() {
    long minute = 60 * SECOND;
    ask(new Calls(1, minute), "orders");
    for (int i = 0; i < 100; i++) {
      assertThat(ask(new Calls(1, minute), "orders"))
          .isEqualTo(new Schedule(0, 50 * SECOND, minute));
    }
    fixture.pass(Duration.ofSeconds(61));
    assertThat(ask(new Calls(1, minute), "orders")).isEqualTo(new Schedule(1, 0, minute));
  }

  @Test
  void eachListenerOfAGroupHasItsOwnRate() {
    ask(new Calls(1, SECOND), "refunds", "absent", "orders");
    assertThat(ask(new Calls(1, SECOND), "refunds")).isEqualTo(new Schedule(1, 0, SECOND));
    assertThat(ask(new Calls(1, SECOND), "orders", "refunds"))
        .isEqualTo(new Schedule(1, SECOND, SECOND));
  }

  @Test
  void theLowerOfTheListenersAndTheGroupsRateApplies() {
    fixture
        .broker
        .operations()
        .groups()
        .createOrUpdate(
            GroupConfig.of("g", 3).withAttributes(Map.of(GroupRateLimiter.ATTRIBUTE, "2")));
    assertThat(ask(new Calls(1, 1), "orders")).isEqualTo(new Schedule(1, 0, SECOND / 2));
    assertThat(ask(new Calls(1, SECOND), "refunds")).isEqualTo(new Schedule(1, 0, SECOND));
  }

  @Test
  void instancesProbeInTurnAndADeadOneLosesItsTurn() {
    assertThat(paused("a", 0)).isEqualTo(PROBE);
    for (int i = 0; i < 2; i++) {
      assertThat(List.of(paused("b", 0), paused("c", 0), paused("a", 0))).containsOnly(WAIT);
      fixture.pass(Duration.ofMillis(500));
    }
    assertThat(List.of(paused("a", 0), paused("b", 0))).containsExactly(WAIT, PROBE);
    fixture.pass(Duration.ofSeconds(1));
    assertThat(paused("a", 0)).isEqualTo(PROBE);
  }

  @Test
  void aRecoveryEndsOnlyTheEarlierPauses() {
    paused("a", 5_000);
    ask(new PermitRequest.Recovered(), "orders");
    assertThat(outage()).isEmpty();
    fixture.pass(Duration.ofMillis(200));
    assertThat(paused("b", 5_000)).isEqualTo(RESUME);
    assertThat(outage()).isEmpty();
    assertThat(paused("c", 100)).isEqualTo(WAIT);
    assertThat(outage()).isPresent();
  }

  @Test
  void anOutageLastsFromItsFirstPauseUntilTheReportsEnd() {
    paused("a", 60_000);
    paused("b", 0);
    assertThat(outage().orElseThrow().failure()).isEqualTo(DOWN);
    assertThat(outage().orElseThrow().since().toEpochMilli())
        .isEqualTo(fixture.time.nowMs() - 60_000);
    fixture.pass(Duration.ofSeconds(6));
    assertThat(outage()).isEmpty();
  }

  @Test
  void invalidRequestsAreRejected() {
    assertThatThrownBy(() -> new Calls(0, 1)).hasMessageContaining("1 to 4096");
    assertThatThrownBy(() -> new Calls(1, 0)).hasMessageContaining("interval");
    assertThatThrownBy(() -> ask(new Calls(1, 1), "absent")).hasMessageContaining("absent");
  }
}
