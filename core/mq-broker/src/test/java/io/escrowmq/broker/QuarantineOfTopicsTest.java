package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.JointServices;
import io.escrowmq.spi.protocol.TopicChanges;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.TransactionServices.Decision;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Held messages stay readable and in order, whatever happens to their topic. */
final class QuarantineOfTopicsTest {

  private final BrokerFixture fixture =
      new BrokerFixture(
          BrokerSettings.DEFAULT,
          Set.of(
              Capability.PUSH_NOTIFICATIONS,
              Capability.RECORD_BATCHES,
              Capability.RETENTION_GUARD));

  @AfterEach
  void close() {
    fixture.close();
  }

  private static TopicConfig orders(int queues, String attribute, String value) {
    return new TopicConfig("orders", queues, queues, 6, 0, false, Map.of(attribute, value));
  }

  @BeforeEach
  void createTopic() {
    fixture.topic("orders", 4);
  }

  private TopicChanges changes() {
    return fixture.broker.topics().changes();
  }

  private int readQueues() {
    return fixture.broker.topics().configured("orders").orElseThrow().readQueues();
  }

  private static Requests delayed(int queue) {
    return Requests.to("orders").queue(queue).body("later").property("TIMER_DELAY_SEC", "10");
  }

  private String begin(Requests... messages) {
    JointServices transactions = fixture.broker.sending().multiMessageTransactions();
    String id =
        get(transactions.open(
                new JointServices.OpenRequest("producers", "key", "", Optional.empty())))
            .transactionId();
    for (int i = 0; i < messages.length; i++) {
      get(transactions.add(new JointServices.AddRequest(id, i, messages[i].build())));
    }
    return id;
  }

  private void commit(String id) {
    get(
        fixture
            .broker
            .sending()
            .multiMessageTransactions()
            .end(
                new JointServices.EndRequest(
                    id, "producers", "", Decision.COMMIT, Optional.empty(), false)));
  }

  @Test
  void aConsumedQueueStaysReadableUntilItsMessagesAreDeleted() {
    QueueId queue = new QueueId("orders", 2);
    fixture.send(Requests.to("orders").queue(2));
    fixture.broker.offsets().commit("g", queue, 1);

    assertThat(changes().update(TopicConfig.of("orders", 1), 0).note().orElseThrow())
        .contains("up to 2 stay readable");
    assertThat(readQueues()).isEqualTo(3);

    get(fixture.storage.write(WriteBatch.of(new Mutation.Trim(queue, 1))));
    assertThat(changes().update(TopicConfig.of("orders", 1), 0).note()).isEmpty();
    assertThat(readQueues()).isOne();
  }

  @ParameterizedTest
  @CsvSource({"orders, 4, 8", "orders, 1, 4", "orders, 1, 2", "created, 2, 3"})
  void everyWriteQueueIsReadable(String topic, int read, int write) {
    fixture
        .broker
        .topics()
        .createOrUpdate(new TopicConfig(topic, read, write, 6, 0, false, Map.of()));
    fixture.send(Requests.to(topic).queue(write - 1).body("last"));

    assertThat(PopFixture.bodies(new PopFixture(fixture, "g", topic).pop(9, 1_000)))
        .containsExactly("last");
  }

  @Test
  void aShorterRetentionAlsoCountsTheMessagesOfRemovedQueues() {
    fixture.send(Requests.to("orders").queue(0).body("expired"));
    fixture.send(Requests.to("orders").queue(3).body("expired too"));
    fixture.time.advance(Duration.ofMinutes(61));

    TopicChanges.Effect effect = changes().previewUpdate(orders(1, "reserve.time", "1"));

    assertThat(effect.loss()).isEqualTo(new TopicChanges.Loss(2, 2, 0, 0));
  }

  @ParameterizedTest
  @ValueSource(strings = {"delayed", "half", "member"})
  void aQueueWithAHeldMessageStaysReadable(String kind) {
    Requests message = Requests.to("orders").queue(2);
    switch (kind) {
      case "delayed" -> fixture.send(delayed(2));
      case "half" ->
          fixture.send(message.property("TRAN_MSG", "true").property("PGROUP", "producers"));
      default -> begin(message);
    }
    TopicConfig smaller = TopicConfig.of("orders", 1);

    assertThat(changes().previewDeletion("orders").loss().unread()).isOne();
    fixture.broker.topics().createOrUpdate(smaller);

    assertThat(readQueues()).isEqualTo(3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"released", "PARKED", "DELAY"})
  void aQueueStaysReadableWhileItsHoldChanges(String change) {
    fixture.send(
        Requests.to("orders").queue(2).property("TRAN_MSG", "true").property("PGROUP", "p"));
    fixture.topic("orders", 1);
    HoldEntry hold =
        fixture.storage.escrow().scan(HoldKind.TRANSACTION, Optional.empty(), 1).getFirst();
    Mutation mutation =
        change.equals("released")
            ? new Mutation.Release(hold.id())
            : new Mutation.Reschedule(
                hold.id(), HoldKind.valueOf(change), Mutation.Hold.NEVER, hold.attributes());
    fixture.storage.withStaleCaches(
        hold.queue(), () -> get(fixture.storage.write(WriteBatch.of(mutation))));

    fixture.topic("orders", 1);

    assertThat(readQueues()).isEqualTo(3);
  }

  @Test
  void anOrderedGroupWaitsForACommitThatIsBeingPublishedAfterAResize() {
    Requests keyed = Requests.to("resized").queue(-1).property(PropertyNames.ORDERING_KEY, "a");
    fixture.topic("resized", 1);
    String transaction = begin(keyed.body("a1"));
    fixture.topic("resized", 2);
    fixture.storage.withStaleCaches(new QueueId("resized", 0), () -> commit(transaction));
    fixture.pass(Duration.ofSeconds(1));
    fixture.send(keyed.body("a2"));
    PopFixture member = new PopFixture(fixture, "g", "resized").ordered("");

    List<PopFixture.Got> first = member.pop(10, 5_000);
    assertThat(PopFixture.bodies(first)).containsExactly("a1");
    member.ackAll(first);
    assertThat(PopFixture.bodies(member.pop(10, 5_000))).containsExactly("a2");
  }

  @Test
  void aDeletionCountsAndDiscardsDelayedMessages() {
    fixture.send(delayed(0));
    assertThat(changes().delete("orders", 0).applied()).isFalse();
    fixture.send(delayed(0));

    assertThat(changes().delete("orders", 2).loss()).isEqualTo(new TopicChanges.Loss(2, 2, 2, 0));
    fixture.send("orders", "creates the topic");
    fixture.pass(Duration.ofSeconds(11));

    assertThat(fixture.bodies("orders", 0)).containsExactly("creates the topic");
  }

  @Test
  void anOpenTransactionPreventsADeletion() {
    String id = begin(Requests.to("orders"));
    assertThatThrownBy(() -> fixture.broker.topics().delete("orders"))
        .hasMessageContaining("open transactions hold 1");
    commit(id);
    assertThat(changes().delete("orders", 1).applied()).isTrue();
  }

  @Test
  void aSendThatWasAdmittedBeforeItsQueueWasRemovedIsRefused() {
    var pipeline = fixture.broker.sending().pipeline();
    var sent = pipeline.send(Requests.to("orders").queue(3).build());

    fixture.topic("orders", 1);
    pipeline.flush();

    assertThat(BrokerFixture.codeOf(() -> get(sent))).isEqualTo(ErrorCode.OVERLOADED);
    assertThat(fixture.bodies("orders", 3)).isEmpty();
    fixture.topic("orders", 4);
    assertThat(fixture.send(Requests.to("orders").queue(3)).queue()).isEqualTo(3);
  }

  @Test
  void aChangeWaitsForAHoldThatIsBeingWritten() throws InterruptedException {
    fixture.storage.hold();
    var sent = fixture.broker.sending().send(delayed(3).build());
    Thread change = Thread.ofPlatform().start(() -> fixture.topic("orders", 1));
    Awaitility.await().until(() -> change.getState() == Thread.State.WAITING);

    fixture.storage.goOn();
    change.join();

    assertThat(get(sent).queue()).isEqualTo(3);
    assertThat(readQueues()).isEqualTo(4);
  }

  @Test
  void compactionIsRefusedIfItWouldSplitAKey() {
    TopicConfig compacted = orders(4, "cleanup.policy", "COMPACTION");
    fixture.send(delayed(1).property("KEYS", "a"));
    assertThat(changes().previewUpdate(compacted).note()).isPresent();
    assertThatThrownBy(
            () -> fixture.broker.topics().createOrUpdate(orders(8, "cleanup.policy", "COMPACTION")))
        .hasMessageContaining("must keep its 4 queues");

    fixture.send(delayed(2).property("KEYS", "a"));
    assertThatThrownBy(() -> fixture.broker.topics().createOrUpdate(compacted))
        .hasMessageContaining("not in its key's queue");
  }

  @ParameterizedTest
  @CsvSource({"20, 1000", "20, 60000", "21000, 60000"})
  void messagesThatAreDueTogetherKeepTheirOrderOverARestart(int count, long delayMs) {
    String due = Long.toString(fixture.time.nowMs() + delayMs);
    List<String> bodies = IntStream.range(0, count).mapToObj(Integer::toString).toList();
    List<Requests> all =
        bodies.stream()
            .map(it -> Requests.to("orders").body(it).property("TIMER_DELIVER_MS", due))
            .toList();

    all.subList(0, 5).forEach(fixture::send);
    fixture.restart();
    fixture.pass(Duration.ZERO);
    commit(begin(all.subList(5, 10).toArray(Requests[]::new)));
    all.subList(10, count).forEach(fixture::send);
    fixture.pass(Duration.ofMillis(delayMs));

    assertThat(fixture.bodies("orders", 0)).isEqualTo(bodies);
  }

  @Test
  void theSequenceHasAFixedFormatAndFollowsHoldsWithoutOne() {
    fixture.send(delayed(0));
    HoldEntry hold = fixture.storage.escrow().scan(HoldKind.DELAY, Optional.empty(), 1).getFirst();
    assertThat(hold.attributes().toArray()).asHexString().isEqualTo("0000010000000001FF534551");
    assertThat(
            fixture
                .storage
                .tables()
                .get("delay-sequence", Bytes.utf8("epoch"))
                .orElseThrow()
                .value()
                .toArray())
        .asHexString()
        .isEqualTo("0000000000000001");

    Message old = new MessageBuilder().queue(hold.queue()).body(new byte[] {'o'}).build();
    get(
        fixture.storage.write(
            WriteBatch.of(
                new Mutation.Hold(
                    new HoldId(-1, 1),
                    hold.queue(),
                    old,
                    HoldKind.DELAY,
                    hold.wakeAtMs(),
                    Bytes.EMPTY))));
    fixture.pass(Duration.ofSeconds(10));

    assertThat(fixture.bodies("orders", 0)).containsExactly("o", "later");
  }
}
