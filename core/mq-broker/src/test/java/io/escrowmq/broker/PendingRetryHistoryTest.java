package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.runtime.IdGenerator;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalInt;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The history of a message finds the retry that is waiting for its delivery time. */
final class PendingRetryHistoryTest {
  @AutoClose
  private final RestorableBroker site =
      new RestorableBroker("centre", BrokerSettings.DEFAULT, "orders", "deleted");

  @BeforeEach
  void passOneMessage() {
    site.send("deleted", "takes the first position");
    site.broker.topics().delete("deleted");
    site.send("orders", "m");
    site.broker.operations().groups().createOrUpdate(GroupConfig.of("g", 2));
    consumeFirst(message().queueId());
  }

  @Test
  void afterACopyOfTheStoreHasChangedThePosition() {
    long position = message().position();
    BrokerFixture.get(
        site.broker
            .sending()
            .sendBack(new SendBackRequest("g", position, "", 3, OptionalInt.empty())));

    site.startOn(site.backup());

    assertThat(message().position()).isNotEqualTo(position);
    assertThat(state()).isEqualTo(MessageDesk.State.RETRYING);
  }

  @Test
  void ifAnEarlierReleaseHasStoredTheRetry() {
    QueueId retries = new QueueId("%RETRY%g", 0);
    Mutation hold =
        new Mutation.Hold(
            IdGenerator.ofRetryByPosition(retries.topic(), message().position(), 0),
            retries,
            message().toBuilder().queue(retries).build(),
            HoldKind.DELAY,
            site.time.nowMs() + 60_000,
            Bytes.EMPTY);
    assertThat(state()).isEqualTo(MessageDesk.State.CONSUMED);

    BrokerFixture.get(site.storage.write(WriteBatch.of(hold)));

    assertThat(state()).isEqualTo(MessageDesk.State.RETRYING);
  }

  @Test
  void aMessageWhoseRetryWasConsumedWaitsAgainAfterAReset() {
    BrokerFixture.get(
        site.broker
            .sending()
            .sendBack(new SendBackRequest("g", message().position(), "", 1, OptionalInt.empty())));
    site.scheduler.advance(Duration.ofSeconds(5));
    consumeFirst(new QueueId("%RETRY%g", 0));
    assertThat(state()).isEqualTo(MessageDesk.State.CONSUMED);

    site.broker.operations().groups().progress().move("g", Map.of(message().queueId(), 0L));

    assertThat(state()).isEqualTo(MessageDesk.State.WAITING);

    BrokerFixture.get(
        site.broker
            .sending()
            .sendBack(new SendBackRequest("g", message().position(), "", 3, OptionalInt.empty())));
    assertThat(state()).isEqualTo(MessageDesk.State.RETRYING);
  }

  private void consumeFirst(QueueId queue) {
    BrokerFixture.get(
            site.broker
                .consuming()
                .pull(BrokerFixture.pull(new FakeConnection("c"), queue, 0, 0, "*", "g")))
        .close();
    site.broker.offsets().commit("g", queue, 1);
  }

  private Message message() {
    return site.messages("orders").getFirst();
  }

  private MessageDesk.State state() {
    return site.broker.operations().messageAdmin().courses(message()).getFirst().state();
  }
}
