package io.escrowmq.broker;

import static io.escrowmq.broker.ReaderFixture.GROUP;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.DEAD;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.DONE;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.FAILED;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.RETURNED;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.RUNNING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.offsets.WaitingKey.Cause;
import io.escrowmq.broker.offsets.WaitingKeySummary;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.operating.QueueStatus;
import io.escrowmq.broker.operating.WaitingKeyPage;
import io.escrowmq.broker.operating.WaitingKeyPage.Entry;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.ProgressReport.Outcome;
import io.escrowmq.spi.protocol.ProgressReport.Status;
import io.escrowmq.spi.protocol.audit.AuditLog;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk.State;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator's view of a group that pulls by key. A message's body starts with its key. */
final class WaitingKeysTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final String LETTERS = "%DLQ%" + GROUP;

  @AutoClose private final BrokerFixture site = BrokerFixture.withDefaults();
  private final ReaderFixture reader =
      new ReaderFixture(() -> site.broker.consuming(), QUEUE, "reader");

  @BeforeEach
  void start() {
    site.topic(QUEUE.topic(), 1);
    reader.acquire();
  }

  @Test
  void theKeysAreListedWithTheirCausesAlsoBeforeAConsumerReturns() {
    stop(FAILED, "a1", "a2", "a3");
    stop(DEAD, "b1");
    stop(DEAD, "c1", "c2");
    stop(RUNNING, "d1");
    site.restart();

    assertThat(status().keys()).isEqualTo(new WaitingKeySummary(3, 1, 3, 1, 0, 6, false));
    WaitingKeyPage first = groups().waitingKeys(GROUP, "", 2);
    assertThat(first.total()).isEqualTo(3);
    assertThat(first.keys())
        .map(Entry::key, Entry::cause, Entry::blocked, Entry::waiting, Entry::failures)
        .containsExactly(
            tuple("c", Cause.DEAD, true, 1L, 1), tuple("a", Cause.FAILED, false, 2L, 1));
    assertThat(first.keys()).map(it -> it.failure().exceptionMessage()).containsOnly("no total");
    assertThat(first.keys().getFirst().letter()).contains(new WaitingKeyPage.Letter(0, 1, false));
    WaitingKeyPage last = groups().waitingKeys(GROUP, first.next().orElseThrow(), 2);
    assertThat(last.keys()).map(Entry::key).containsExactly("b");
    assertThat(last.next()).isEmpty();
  }

  @Test
  void theLagAndTheTracesTellWaitingFromRunningAndFinishedMessages() {
    stop(FAILED, "a1", "a2", "a3");
    stop(RUNNING, "b1");
    stop(DONE, "c1");
    send("d1");
    reader.pull();
    send("e1");

    assertThat(status())
        .extracting(QueueStatus::lag, QueueStatus::inFlight, QueueStatus::retrying)
        .containsExactly(6L, 2L, 1L);
    assertThat(site.messages(QUEUE).subList(0, 5))
        .map(it -> site.broker.operations().messageAdmin().courses(it).getFirst())
        .map(MessageDesk.Course::state)
        .containsExactly(
            State.RETRYING, State.WAITING, State.WAITING, State.IN_FLIGHT, State.CONSUMED);
  }

  @Test
  void aRetryEndsTheBackoffOfOnlyAFailedMessage() {
    stop(FAILED, "a1", "a2");

    assertThat(groups().retry(GROUP, QUEUE, 1, false)).isFalse();
    assertThat(groups().retry(GROUP, QUEUE, 0, true)).isTrue();
    assertThat(reader.pull()).isEmpty();
    assertThat(groups().retry(GROUP, QUEUE, 0, false)).isTrue();

    assertThat(reader.pull()).containsExactly("a1");
    assertThat(reader.attemptOf("a1")).isEqualTo(2);
    assertThat(groups().retry(GROUP, QUEUE, 0, false)).isFalse();
    assertThat(audited("group.retry")).isEqualTo(1);
  }

  @Test
  void aSkipEndsOneKeysMessageAndRepeatsNothing() {
    stop(FAILED, "a1", "a2");
    stop(FAILED, "b1", "b2", "b3");
    stop(DONE, "c1");

    assertThat(groups().skip(GROUP, QUEUE, 3, false)).isFalse();
    assertThat(groups().skip(GROUP, QUEUE, 2, false)).isTrue();
    assertThat(reader.pull()).containsExactly("b2", "b3");
    assertThat(groups().skip(GROUP, QUEUE, 0, false)).isTrue();
    assertThat(reader.pull()).containsExactly("a2");

    assertThat(reader.commit().status()).isEqualTo(Status.ACCEPTED);
    assertThat(site.bodies(LETTERS, 0)).containsExactly("b1", "a1");
    assertThat(audited("group.skip")).isEqualTo(2);
  }

  @Test
  void aSkipOfAnUnrecordedMessageKeepsTheDeadKeys() {
    stop(DEAD, "a1");
    send("b1", "b2", "a2");

    assertThat(groups().skip(GROUP, QUEUE, 1, false)).isTrue();

    assertThat(reader.commit().status()).isEqualTo(Status.REVOKED);
    ReaderFixture next = new ReaderFixture(() -> site.broker.consuming(), QUEUE, "next");
    next.acquire();
    assertThat(next.pull()).containsExactly("b2");
  }

  @Test
  void aSkipOfADeadKeyLeavesItsLetterOpen() {
    stop(DEAD, "a1", "a2");

    assertThat(groups().skip(GROUP, QUEUE, 0, false)).isTrue();
    assertThat(groups().skip(GROUP, QUEUE, 0, false)).isFalse();

    assertThat(reader.pull()).containsExactly("a2");
    DeadLetterDesk letters = site.broker.operations().messageAdmin().deadLetters();
    assertThat(letters.open(new QueueId(LETTERS, 0), 0, 1))
        .isEqualTo(new DeadLetterDesk.Open(1, 0));
    assertThat(audited("group.skip")).isEqualTo(1);
  }

  @Test
  void aCallThatHangsBlocksItsKeyUntilItIsSkipped() {
    stop(RUNNING, "a1", "a2");
    for (int i = 0; i < 4; i++) {
      assertThat(status().keys().blocked()).isZero();
      site.pass(Duration.ofSeconds(10));
      reader.report(RUNNING, "a1");
    }
    assertThat(status().keys().blocked()).isEqualTo(1);

    assertThat(groups().skip(GROUP, QUEUE, 0, false)).isTrue();

    assertThat(reader.report(RUNNING, "a1").stale()).containsExactly(0L);
    assertThat(reader.pull()).containsExactly("a2");
  }

  @Test
  void aLongCallIsListedAlthoughItsReaderKeepsTheLaterMessages() {
    stop(RUNNING, "a1");
    for (int i = 0; i < 4; i++) {
      assertThat(status().keys().keys()).isZero();
      site.pass(Duration.ofSeconds(10));
      reader.report(RUNNING, "a1");
    }

    assertThat(groups().waitingKeys(GROUP, "", 1).keys())
        .map(Entry::key, Entry::cause)
        .containsExactly(tuple("a", Cause.RUNNING));
  }

  @Test
  void aResentLetterIsFinishedInTheRetryQueueBeforeItsKeyContinues() {
    QueueId retries = new QueueId("%RETRY%" + GROUP, 0);
    stop(DEAD, "a1", "a2");
    site.broker.offsets().commit(GROUP, retries, 0);
    var order =
        new DeadLetterDesk.Order(GROUP, List.of(new DeadLetterDesk.Letter(0, 0)), false, "ann", "");
    BrokerAdmin.of(site.broker)
        .deadLetters()
        .change(new DeadLetterChange(order, new DeadLetterChange.ResendToGroup(false), false));
    ReaderFixture resent = new ReaderFixture(() -> site.broker.consuming(), retries, "resent");
    resent.acquire();
    assertThat(resent.pull()).containsExactly("a1");
    resent.report(FAILED, "a1");
    resent.commit();
    site.pass(Duration.ofMillis(ReaderFixture.BACKOFF_MS));
    assertThat(reader.pull()).isEmpty();
    assertThat(groups().waitingKeys(GROUP, "", 9).keys())
        .map(Entry::queue, Entry::letter)
        .containsExactly(
            tuple(QUEUE, Optional.of(new WaitingKeyPage.Letter(0, 0, true))),
            tuple(retries, Optional.empty()));

    assertThat(resent.pull()).containsExactly("a1");
    resent.report(DONE, "a1");
    site.pass(Duration.ofSeconds(1));

    assertThat(reader.pull()).containsExactly("a2");
  }

  @Test
  void retentionReportsOnlyTheUnfinishedMessagesAsLost() {
    site.letExpire(GROUP);
    stop(DEAD, "a1", "a2");
    stop(DONE, "b1");
    stop(DONE, "c1");
    site.time.advance(Duration.ofHours(60));
    site.pass(Duration.ofMinutes(5));
    assertThat(site.broker.operations().retention().endangered())
        .map(it -> it.topic() + " " + it.messages())
        .containsExactly("orders 1");

    site.time.advance(Duration.ofDays(1));
    site.pass(Duration.ofMinutes(5));

    assertThat(site.broker.operations().retention().deleted())
        .map(it -> it.topic() + " " + it.messages())
        .containsExactly("orders 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theKeysGoWithTheirTopicOrGroup(boolean topic) {
    stop(DEAD, "a1", "a2");

    if (topic) {
      site.broker.topics().delete(QUEUE.topic());
    } else {
      site.broker.operations().groups().delete(GROUP, true);
    }
    site.pass(Duration.ofSeconds(1));

    assertThat(TableScan.all(site.storage.tables(), "waiting-keys")).isEmpty();
  }

  /** Reports an outcome for a key's first message, and gives the others back. */
  private void stop(Outcome outcome, String... bodies) {
    send(bodies);
    assertThat(reader.pull()).containsExactly(bodies);
    reader.report(outcome, bodies[0]);
    reader.report(RETURNED, List.of(bodies).subList(1, bodies.length).toArray(String[]::new));
    reader.commit();
  }

  private void send(String... bodies) {
    for (String body : bodies) {
      site.send(
          Requests.to(QUEUE.topic())
              .key(body)
              .body(body)
              .property(PropertyNames.ORDERING_KEY, body.substring(0, 1)));
    }
  }

  private long audited(String action) {
    return site.broker
        .operations()
        .auditLog()
        .entries(new AuditLog.Query(0, Long.MAX_VALUE, "", action, "", 100, Optional.empty()))
        .entries()
        .size();
  }

  private QueueStatus status() {
    return groups().status(GROUP).queues().stream()
        .filter(it -> it.queue().equals(QUEUE))
        .findFirst()
        .orElseThrow();
  }

  private GroupAdmin groups() {
    return BrokerAdmin.of(site.broker).groups();
  }
}
