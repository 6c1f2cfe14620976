package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.topics.GroupStartPosition;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat.ConsumeFrom;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A group's start position and backoff, in a queue that retains the offsets 1 to 3. */
final class GroupDefaultsTest {
  private static final QueueId QUEUE = new QueueId("orders", 0);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture member = new PopFixture(fixture, "g", "orders");
  private String timeOfOffset3;

  @BeforeEach
  void fill() {
    fixture.topic("orders", 1);
    List.of("0", "1", "2").forEach(it -> fixture.send("orders", it));
    fixture.pass(Duration.ofSeconds(1));
    timeOfOffset3 = Instant.ofEpochMilli(fixture.time.nowMs()).toString();
    fixture.send("orders", "3");
    BrokerFixture.get(fixture.storage.write(WriteBatch.of(new Mutation.Trim(QUEUE, 1))));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** The offset -1 means that the client chooses. */
  @ParameterizedTest
  @CsvSource({
    "default,LAST_OFFSET,1",
    "default,FIRST_OFFSET,1",
    "default,TIMESTAMP,-1",
    "earliest,LAST_OFFSET,1",
    "earliest,TIMESTAMP,-1",
    "time,LAST_OFFSET,3",
    "time,FIRST_OFFSET,1"
  })
  void aStatedStartPrecedesThatOfTheGroup(String position, ConsumeFrom from, long offset) {
    startFrom(position.equals("time") ? timeOfOffset3 : position);
    join(from);
    assertThat(committed()).isEqualTo(offset);
  }

  @Test
  void consumersWithoutAHeartbeatStartAtThePosition() {
    startFrom(timeOfOffset3);
    assertThat(committed()).isEqualTo(3);
    assertThat(pop().offset()).isEqualTo(3);
  }

  @Test
  void thePositionAppliesToAQueueThatIsAssignedAfterTheFirstCommit() {
    fixture.topic("orders", 2);
    startFrom(timeOfOffset3);
    QueueId first = new QueueId("orders", 1);
    assertThat(fixture.broker.offsets().committed("g", first, true)).hasValue(0);
    fixture.broker.offsets().commit("g", first, 0);
    assertThat(committed()).isEqualTo(3);
  }

  @Test
  void aStartPositionDoesNotMoveAGroupThatHasStarted() {
    fixture.broker.offsets().commit("g", QUEUE, 2);
    startFrom(timeOfOffset3);
    join(ConsumeFrom.LAST_OFFSET);
    assertThat(pop().offset()).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "latest", "2020-01-01", "9999-01-01T00:00:00Z", "+999999999-01-01T00:00:00Z"})
  void refusesAnInvalidStartPosition(String text) {
    assertThat(BrokerFixture.codeOf(() -> startFrom(text))).isEqualTo(ErrorCode.INVALID_PARAMETER);
  }

  @Test
  void aNewGroupWithoutAHeartbeatGetsTheBacklog() {
    startFrom("default");
    assertThat(committed()).isEqualTo(1);
    assertThat(pop().offset()).isEqualTo(1);
  }

  @Test
  void aFailureWithoutADelayWaitsForTheDelayLevels() {
    startFrom(timeOfOffset3);
    for (int seconds : List.of(10, 30, 60)) {
      BrokerFixture.get(member.door().reportFailure("g", pop(), 0, ConsumerFailure.UNKNOWN));
      fixture.pass(Duration.ofSeconds(seconds - 1));
      assertThat(member.pop(1, 60_000)).isEmpty();
      fixture.pass(Duration.ofSeconds(1));
    }
    assertThat(pop().offset()).isEqualTo(3);
  }

  private Delivery pop() {
    return member.pop(1, 60_000).getFirst().delivery();
  }

  private void startFrom(String text) {
    fixture
        .broker
        .operations()
        .groups()
        .createOrUpdate(
            GroupConfig.of("g", 16).withAttributes(Map.of(GroupStartPosition.ATTRIBUTE, text)));
  }

  private void join(ConsumeFrom from) {
    fixture
        .broker
        .groups()
        .heartbeat(new FakeConnection("c"), BrokerFixture.consumer("id", "g", from, "orders", "*"));
  }

  private long committed() {
    return fixture.broker.offsets().committed("g", QUEUE, true).orElse(-1);
  }
}
