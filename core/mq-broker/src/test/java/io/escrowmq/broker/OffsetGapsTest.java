package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Pulls and pops across the gaps of a compacted topic. */
final class OffsetGapsTest {
  private static final QueueId QUEUE = new QueueId("prices", 0);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture consumer = new PopFixture(fixture, "readers", "prices");

  @BeforeEach
  void send() {
    fixture.topic("prices", 1);
    IntStream.range(0, 10).forEach(it -> fixture.send("prices", "" + it));
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aPullContinuesAfterItsLastMessage() {
    fixture.storage.remove(QUEUE, it -> it != 4 && it != 9);
    PullAnswer answer =
        BrokerFixture.get(fixture.pull(BrokerFixture.pull(new FakeConnection("one"), QUEUE, 1, 0)));
    assertThat(answer.nextOffset()).isEqualTo(10);
    assertThat(BrokerFixture.bodies(answer)).containsExactly("4", "9");
  }

  @Test
  void aRemovedMessageIsNotReplacedByAnAcknowledgedOrNewOne() {
    consumer.ack(consumer.pop(5, 10_000).get(2));
    fixture.storage.remove(QUEUE, it -> it == 1 || it == 4 || it == 6);
    fixture.pass(Duration.ofSeconds(11));

    List<PopFixture.Got> again = consumer.pop(32, 10_000);

    assertThat(again)
        .map(it -> it.body() + "/" + it.reconsumeTimes())
        .containsExactly("0/1", "3/1", "5/0", "7/0", "8/0", "9/0");
    consumer.ackAll(again);
    assertThat(consumer.committed()).isEqualTo(10);
  }

  @Test
  void anOrderedPopSkipsRemovedMessagesWithoutWaiting() {
    assertThat(consumer.ordered("first").pop(5, 10_000)).hasSize(5);
    fixture.storage.remove(QUEUE, it -> it < 4);
    fixture.pass(Duration.ofSeconds(11));

    assertThat(
            PopFixture.bodies(BrokerFixture.get(consumer.ordered("second").wait(1, 10_000, 5_000))))
        .containsExactly("4");
    assertThat(consumer.committed()).isEqualTo(4);
  }
}
