package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.spi.protocol.OutboxServices;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReconciliation;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The age of the oldest message that the group "g" can still receive from the topic "orders". */
final class DeliveryHorizonTest {

  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final int DEAD = -1;

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void prepare() {
    fixture.topic("orders", 1);
    fixture.topic("news", 1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void relaysAndInboxesCoverTheLastBackupForEightDays() {
    OutboxLease lease = new OutboxLease("bank", 1, "a");
    BrokerFixture.get(fixture.broker.outboxes().claim(lease));
    LongSupplier reportedAgeMs =
        () ->
            BrokerFixture.get(fixture.broker.outboxes().report(lease, OutboxReport.NONE))
                .backupAgeMs();
    long takenAtMs = fixture.time.nowMs() - Duration.ofDays(7).toMillis();
    fixture
        .broker
        .operations()
        .auditLog()
        .note("backup.finish", "b", Map.of("takenAtMs", takenAtMs));
    fixture.pass(Duration.ofMinutes(2));
    assertThat(reportedAgeMs.getAsLong()).isEqualTo(fixture.time.nowMs() - takenAtMs);

    fixture.restart();
    assertThat(age()).isGreaterThan(Duration.ofDays(7));

    fixture.time.advance(Duration.ofDays(1));
    assertThat(reportedAgeMs.getAsLong()).isZero();
    assertThat(age()).isZero();
  }

  private Duration age() {
    return fixture.broker.offsets().oldestDeliverableAge("g", Set.of("orders", "not-created"));
  }

  private Message append(QueueId queue, int daysOld) {
    fixture.send(Requests.to("news").body("template"));
    Message message =
        fixture.messages("news", 0).getLast().toBuilder()
            .queue(queue)
            .bornTimeMs(fixture.time.nowMs() - Duration.ofDays(daysOld).toMillis())
            .build();
    BrokerFixture.get(fixture.storage.write(WriteBatch.of(new Mutation.Append(queue, message))));
    return fixture.messages(queue).getLast();
  }

  private void expire(String topic) {
    QueueId queue = new QueueId(topic, 0);
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(new Mutation.Trim(queue, fixture.storage.log().bounds(queue).max()))));
  }

  /** Lets a group fail on a message, whose original then expires. */
  private void fail(String group, QueueId queue, int daysOld, int delayLevel) {
    fixture
        .broker
        .groups()
        .heartbeat(
            new FakeConnection(group), BrokerFixture.consumer(group, group, queue.topic(), "*"));
    long position = append(queue, daysOld).position();
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBack(new SendBackRequest(group, position, "", delayLevel, OptionalInt.empty())));
    expire(queue.topic());
  }

  @Test
  void aConsumedMessageCountsUntilItIsDeletedAlsoInAFormerTopic() {
    append(ORDERS, 0);
    fixture.broker.offsets().commit("g", ORDERS, 1);
    fixture.pass(Duration.ofSeconds(5));

    assertThat(age()).hasSeconds(5);
    expire("orders");
    assertThat(age()).isZero();
    fixture.broker.offsets().commit("g", new QueueId("news", 0), 1);
    assertThat(age()).hasSeconds(5);
  }

  @Test
  void aRemovedQueueCounts() {
    append(new QueueId("orders", 7), 0);
    fixture.pass(Duration.ofSeconds(5));

    assertThat(age()).hasSeconds(5);
  }

  @Test
  void aRetryCountsFromItsSendTimeBeforeAndAfterItsDelay() {
    fail("g", ORDERS, 3, 1);
    assertThat(age()).hasDays(3);
    fixture.pass(Duration.ofSeconds(1));
    assertThat(age().toDays()).isEqualTo(3);
    expire("%RETRY%g");
    assertThat(age()).isZero();
  }

  @Test
  void waitingRetriesCountAfterARestartUnlessTheyBelongToAnotherGroup() {
    fail("g", ORDERS, 3, 18);
    fail("other", ORDERS, 30, 18);
    assertThat(age()).hasDays(3);

    fixture.restart();
    assertThat(age()).hasDays(3);

    fail("g", ORDERS, 5, 18);
    assertThat(age()).hasDays(5);
  }

  @Test
  void deadLettersCountInAnyOrderUnlessTheyBelongToAnotherGroup() {
    fail("other", ORDERS, 30, DEAD);
    fail("g", ORDERS, 2, DEAD);
    assertThat(age()).hasDays(2);
    fail("g", ORDERS, 5, DEAD);
    assertThat(age()).hasDays(5);
    expire("%DLQ%g");
    assertThat(age()).isZero();
  }

  @Test
  void aLetterWithoutItsOriginalDoesNotReturnToATopicWithOtherGroups() {
    fail("other", ORDERS, 4, DEAD);
    fail("g", ORDERS, 0, DEAD);

    assertThatThrownBy(this::moveLetterOfOther).hasMessageContaining("a second time");
    assertThat(fixture.messages(ORDERS)).isEmpty();
  }

  private void moveLetterOfOther() {
    var order =
        new DeadLetterDesk.Order(
            "other", List.of(new DeadLetterDesk.Letter(0, 0)), false, "ann", "");
    BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(new DeadLetterChange(order, new DeadLetterChange.Move("orders"), false));
  }

  @Test
  void aMovedLetterCountsUntilItsCopyExpires() {
    fail("other", ORDERS, 4, DEAD);
    long today = Duration.ofMillis(fixture.time.nowMs()).toDays();
    moveLetterOfOther();
    expire("%DLQ%other");
    fixture.restart();

    assertThat(resendRows()).containsExactly("orders@" + today + "@" + (today - 4) + "=");
    assertThat(age().toDays()).isEqualTo(4);
    fixture.pass(Duration.ofDays(2));
    assertThat(age().toDays()).isEqualTo(6);
    expire("orders");
    assertThat(age()).isZero();
    assertThat(resendRows()).isEmpty();
  }

  private List<String> resendRows() {
    return fixture
        .storage
        .tables()
        .scan("topic-resends", Bytes.EMPTY, Optional.empty(), 10)
        .stream()
        .map(row -> row.key().asUtf8() + "=" + row.value().asUtf8())
        .toList();
  }

  @Test
  void keptBatchesCountAlthoughTheTopicIsEmpty() {
    keepBatchesForNineDays();
    fixture.restart();

    assertThat(age()).hasDays(11);
  }

  @Test
  void theRowOfAMessageStaysWhileItsRepetitionWaitsForTheGroup() {
    keepBatchesForNineDays();
    fixture.broker.offsets().commit("g", ORDERS, 0);
    append(ORDERS, 0);
    fixture.time.advance(Duration.ofDays(2));
    assertThat(age()).hasDays(13);

    fixture.broker.offsets().commit("g", ORDERS, 1);
    assertThat(age()).hasDays(11);
  }

  private void keepBatchesForNineDays() {
    OutboxLease lease = new OutboxLease("bank", 1, "relay");
    OutboxServices outboxes = fixture.broker.outboxes();
    long sequence = BrokerFixture.get(outboxes.claim(lease)).sequence();
    BrokerFixture.get(
        outboxes.reconcile(
            lease,
            new OutboxReconciliation(
                sequence, "bank", Duration.ofDays(9).toMillis(), List.of(), List.of())));
  }
}
