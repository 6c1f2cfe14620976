package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static io.escrowmq.broker.ReaderFixture.BACKOFF_MS;
import static io.escrowmq.broker.ReaderFixture.GROUP;
import static io.escrowmq.broker.ReaderFixture.LEASE_MS;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.ALONE;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.DEAD;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.DONE;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.FAILED;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.RETURNED;
import static io.escrowmq.spi.protocol.ProgressReport.Outcome.RUNNING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.ProgressReport.FailureRules;
import io.escrowmq.spi.protocol.ProgressReport.Status;
import io.escrowmq.spi.protocol.ProgressReport.Step;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullAnswer.Flag;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The states of ADR 45, in one queue. A message's body starts with its key. */
final class KeyOrderTest {

  private static final String TOPIC = "orders";
  private static final QueueId QUEUE = new QueueId(TOPIC, 0);

  private final BrokerFixture site = BrokerFixture.withDefaults();
  private final PopFixture popper = new PopFixture(site, GROUP, TOPIC);
  private int readers;

  @BeforeEach
  void createTopic() {
    site.topic(TOPIC, 1);
  }

  @AfterEach
  void close() {
    site.close();
  }

  @Test
  void promptSuccessesLeaveOnlyAnOffset() {
    send("a1", "a2");
    ReaderFixture reader = start();
    assertThat(reader.pull()).containsExactly("a1", "a2");
    reader.commit();

    assertThat(popper.committed()).isEqualTo(2);
    assertThat(List.of(rows("pop-cursors"), rows("pop-leases"), rows("waiting-keys")))
        .allMatch(List::isEmpty);
  }

  @Test
  void aFailingMessageHoldsBackOnlyItsKeyAlsoAfterARestart() {
    ReaderFixture reader = failAtFirstOf("a1", "a2", "b1");
    send("a3", "b2");
    assertThat(reader.pull()).containsExactly("b2");
    assertThat(reader.flags).containsExactly(Flag.RECORDED);
    reader.commit();
    assertThat(popper.committed()).isZero();
    assertThat(lag()).isEqualTo(3);

    site.restart();
    CompletionStage<PullAnswer> waiting = reader.request(20_000);
    assertThat(waiting).isNotDone();
    site.pass(Duration.ofMillis(BACKOFF_MS));
    assertThat(reader.receive(waiting)).containsExactly("a1");
    assertThat(reader.attemptOf("a1")).isEqualTo(2);
    waiting = reader.request(20_000);
    assertThat(waiting).isNotDone();
    reader.report(DONE, "a1");
    assertThat(reader.receive(waiting)).containsExactly("a2", "a3");
    assertThat(reader.attemptOf("a2")).isEqualTo(1);
    reader.report(DONE, "a2", "a3");

    assertThat(popper.committed()).isEqualTo(5);
    assertThat(List.of(rows("pop-leases"), rows("waiting-keys"))).allMatch(List::isEmpty);
  }

  @Test
  void aKeyKeepsWaitingWhileTheOutcomeOfAWriteIsUnknown() {
    ReaderFixture reader = failAtFirstOf("a1", "b1");
    send("c1");
    assertThat(reader.pull()).containsExactly("c1");
    send("a2");

    site.storage.missDeadline();
    assertThatThrownBy(() -> reader.report(FAILED, "c1")).isInstanceOf(BrokerException.class);
    assertThatThrownBy(() -> reader.report(FAILED, "c1")).isInstanceOf(BrokerException.class);
    assertThatThrownBy(reader::pull).isInstanceOf(BrokerException.class);

    site.storage.goOn();
    assertThat(reader.pull()).isEmpty();
    assertThat(reader.flags).containsExactly(Flag.RECORDED);
  }

  @Test
  void aFailureRecallsTheLeasedSuccessors() {
    ReaderFixture reader = failAtFirstOf("a1", "a2", "a3");
    site.pass(Duration.ofMillis(BACKOFF_MS));
    assertThat(reader.pull()).containsExactly("a1");
    reader.report(DONE, "a1");
    assertThat(reader.pull()).containsExactly("a2", "a3");
    reader.report(FAILED, "a2");

    assertThat(reader.report(DONE, "a3").stale()).containsExactly(2L);
    site.restart();
    site.pass(Duration.ofMillis(LEASE_MS));
    assertThat(reader.pull()).containsExactly("a2");
  }

  @Test
  void theLastAttemptsLetterBlocksItsKeyButNotTheOffset() {
    send("a1");
    ReaderFixture reader = start();
    reader.rules = new FailureRules(1, true);
    reader.pull();
    reader.report(FAILED, "a1");
    reader.commit();
    assertThat(popper.deadLetters()).hasSize(1);
    assertThat(popper.committed()).isEqualTo(1);

    site.restart();
    send("a2", "b1");
    assertThat(start().pull()).containsExactly("b1");
  }

  @Test
  void aReaderThatGivesUpLetsTheKeyContinue() {
    send("a1", "a2");
    ReaderFixture reader = start();
    reader.rules = new FailureRules(0, false);
    reader.pull();
    reader.report(DEAD, "a1");
    send("a3");

    assertThat(reader.pull()).containsExactly("a3");
    assertThat(popper.deadLetters()).hasSize(1);
  }

  @Test
  void aFullStorePostponesALetterAndStopsOnlyItsKey() {
    send("a1", "b1");
    ReaderFixture reader = start();
    reader.rules = new FailureRules(1, true);
    reader.pull();
    send("a2", "b2");
    site.storage.setFull(true);

    reader.report(FAILED, "a1");

    assertThat(reader.pull()).containsExactly("b2");
    site.storage.setFull(false);
    site.pass(Duration.ofMillis(BACKOFF_MS));
    assertThat(reader.pull()).containsExactly("a1");
    reader.report(FAILED, "a1");
    assertThat(popper.deadLetters()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFullStorePostponesTheLetterOfAGivenUpMessageAndStopsNothing(boolean restart) {
    send("a1", "a2");
    ReaderFixture reader = start();
    reader.rules = new FailureRules(0, false);
    reader.pull();
    send("a3");
    site.storage.setFull(true);

    reader.report(DEAD, "a1");
    reader.commit();

    assertThat(reader.pull()).containsExactly("a3");
    reader.commit();
    if (restart) {
      site.restart();
      reader.acquire();
    }
    for (int i = 0; i < 3; i++) {
      site.pass(Duration.ofMillis(BACKOFF_MS));
      assertThat(reader.pull()).isEmpty();
    }
    site.storage.setFull(false);
    site.pass(Duration.ofMillis(BACKOFF_MS));
    assertThat(reader.pull()).isEmpty();
    assertThat(site.messages("%DLQ%" + GROUP, 0))
        .singleElement()
        .satisfies(letter -> {
          assertThat(letter.reconsumeTimes()).isOne();
          assertThat(ConsumerFailure.of(letter.propertiesText()).exceptionClass()).isEqualTo("Bug");
        });
    assertThat(site.broker.offsets().committed(GROUP, QUEUE, true)).hasValue(3);
  }

  @Test
  void aReportThatIsRepeatedWhileTheStoreIsSlowWritesOneLetter() throws Exception {
    site.topic("%DLQ%" + GROUP, 1);
    ReaderFixture reader = failAtFirstOf("a1");
    send("b1", "c1");
    reader.pull();
    reader.rules = new FailureRules(0, false);
    ProgressReport report = reader.report(Step.CONTINUE, 1, reader.entries(DEAD, "c1"));
    site.storage.hold();
    // An earlier round waits for the store, so both requests would join the next one.
    List<Thread> requests = new ArrayList<>();
    for (Runnable request :
        List.<Runnable>of(
            () -> BrokerAdmin.of(site.broker).groups().retry(GROUP, QUEUE, 0, false),
            () -> reader.send(report),
            () -> reader.send(report))) {
      Thread thread = Thread.ofPlatform().start(request);
      requests.add(thread);
      Awaitility.await().until(() -> thread.getState() != Thread.State.RUNNABLE);
    }

    site.storage.goOn();

    for (Thread request : requests) {
      request.join();
    }
    assertThat(popper.deadLetters()).hasSize(1);
  }

  @Test
  void aNewOwnerNeitherRepeatsNorOvertakesARunningCall() {
    send("a1", "a2", "b1");
    ReaderFixture first = start();
    first.pull();
    first.report(RUNNING, "a1");
    ReaderFixture second = reader();
    assertThat(second.acquire().status()).isEqualTo(Status.BUSY);
    first.send(first.report(Step.RELEASE, 1, List.of()));

    second.acquire();
    assertThat(second.pull()).containsExactly("b1");
    first.send(first.report(Step.LEASES, ProgressReport.NO_POSITION, first.entries(DONE, "a1")));
    assertThat(second.pull()).containsExactly("a2");
  }

  @Test
  void aKeyReturnsToPlainPullsOnlyBehindALeaseThatItsReaderHas() {
    ReaderFixture reader = failAtFirstOf("a1");
    site.pass(Duration.ofMillis(BACKOFF_MS));
    get(reader.request(0)).close(); // The response is lost.
    send("a2");
    assertThat(reader.pull()).isEmpty();

    site.pass(Duration.ofMillis(LEASE_MS));
    assertThat(reader.pull()).containsExactly("a1", "a2");
    assertThat(reader.attemptOf("a1")).isEqualTo(2);
    reader.report(RUNNING, "a1", "a2");
    send("a3");
    assertThat(reader.pull()).containsExactly("a3");
    assertThat(reader.flags).isEmpty();
  }

  @Test
  void aRunningCallDoesNotConfirmTheLostRedeliveryOfItsSuccessors() {
    send("a1");
    send("a2");
    ReaderFixture reader = start();
    assertThat(reader.pull()).containsExactly("a1", "a2");
    reader.report(RUNNING, "a1");
    reader.report(RETURNED, "a2");
    reader.commit();
    site.pass(Duration.ofMillis(LEASE_MS));
    get(reader.request(0)).close(); // The response with a1 and a2 is lost.
    reader.report(RUNNING, "a1");
    reader.report(DONE, "a1");

    send("a3");
    assertThat(reader.pull()).isEmpty();
    site.pass(Duration.ofMillis(LEASE_MS));
    assertThat(reader.pull()).containsExactly("a2", "a3");
  }

  @Test
  void aLateRepetitionOfAReportCountsNoAttempt() {
    send("a1");
    ReaderFixture reader = start();
    reader.pull();
    ProgressReport failure = reader.report(Step.CONTINUE, 1, reader.entries(FAILED, "a1"));
    reader.send(failure);
    site.pass(Duration.ofMillis(BACKOFF_MS));
    reader.pull();
    reader.send(failure);
    reader.report(RETURNED, "a1");

    assertThat(reader.pull()).containsExactly("a1");
    assertThat(reader.attemptOf("a1")).isEqualTo(2);
  }

  @Test
  void onlyAMessageThatCrashesAloneLosesAttempts() {
    send("a1", "b1");
    for (int crash = 0; crash < 2; crash++) {
      ReaderFixture reader = start();
      assertThat(reader.pull()).containsExactly("a1", "b1");
      assertThat(reader.flags).isEmpty();
      reader.connection.close();
    }
    send("c1");
    ReaderFixture third = start();
    assertThat(third.pull()).containsExactly("a1", "b1");
    assertThat(third.flags).containsExactly(Flag.ALONE);
    third.report(ALONE, "a1");
    third.connection.close();

    ReaderFixture fourth = start();
    assertThat(fourth.pull()).containsExactly("b1");
    assertThat(fourth.attemptOf("b1")).isEqualTo(1);
    assertThat(fourth.pull()).containsExactly("c1");
    assertThat(fourth.flags).isEmpty();
    site.pass(Duration.ofMillis(LEASE_MS));
    assertThat(fourth.pull()).containsExactly("a1");
    assertThat(fourth.flags).containsExactlyInAnyOrder(Flag.LEASED, Flag.ALONE);
    assertThat(fourth.attemptOf("a1")).isEqualTo(4);
  }

  @Test
  void aResetRevokesTheReaderAlsoAfterARestart() {
    ReaderFixture reader = failAtFirstOf("a1", "a2", "b1");
    ProgressReport lateAcquisition =
        reader.report(Step.ACQUIRE, ProgressReport.NO_POSITION, List.of());
    site.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, 0L));
    assertThat(reader.send(lateAcquisition).status()).isEqualTo(Status.REVOKED);
    site.restart();

    assertThat(reader.commit().status()).isEqualTo(Status.REVOKED);
    assertThat(reader.pull()).isEmpty();
    assertThat(reader.flags).containsExactly(Flag.REVOKED);
    assertThat(start().pull()).containsExactly("a1", "a2", "b1");
  }

  @Test
  void aResetDropsMoreRecordsThanOneBatchTakes() {
    List<String> bodies =
        IntStream.range(0, WriteBatch.MAX_MUTATIONS)
            .mapToObj(it -> (char) (0x4e00 + it) + "1")
            .toList();
    bodies.forEach(this::send);
    ReaderFixture reader = start();
    for (List<String> some = reader.pull(); !some.isEmpty(); some = reader.pull()) {
      reader.report(FAILED, some.toArray(String[]::new));
    }
    assertThat(rows("pop-leases")).hasSameSizeAs(bodies);
    site.broker.operations().groups().progress().move(GROUP, Map.of(QUEUE, 0L));

    assertThat(List.of(rows("pop-leases"), rows("waiting-keys"))).allMatch(List::isEmpty);
  }

  @Test
  void aConsumerWithoutReportsGetsTheUnfinishedMessages() {
    failAtFirstOf("a1", "a2", "b1").connection.close();
    FakeConnection official = new FakeConnection("official");
    site.broker.groups().heartbeat(official, BrokerFixture.consumer("", GROUP, TOPIC, "*"));

    assertThat(
            BrokerFixture.bodies(
                get(site.pull(BrokerFixture.pull(official, QUEUE, popper.committed(), 0)))))
        .containsExactly("a1", "a2");
  }

  @Test
  void aConsumerWithoutReportsNeitherRepeatsNorOvertakesARunningCall() {
    send("a1", "a2");
    ReaderFixture reader = start();
    reader.pull();
    reader.send(reader.report(Step.RELEASE, 1, reader.entries(RUNNING, "a1")));
    FakeConnection official = new FakeConnection("official");
    site.broker.groups().heartbeat(official, BrokerFixture.consumer("", GROUP, TOPIC, "*"));

    CompletionStage<PullAnswer> pull = site.pull(BrokerFixture.pull(official, QUEUE, 0, 20_000));
    assertThat(pull).isNotDone();
    reader.send(reader.report(Step.LEASES, ProgressReport.NO_POSITION, reader.entries(DONE, "a1")));

    assertThat(get(pull).nextOffset()).isEqualTo(1);
    assertThat(BrokerFixture.bodies(get(site.pull(BrokerFixture.pull(official, QUEUE, 1, 0)))))
        .containsExactly("a2");
  }

  @Test
  void aCursorThatAnEarlierReleaseHasWrittenLosesNoWaitingMessage() {
    failAtFirstOf("a1", "b1", "a2");
    TableRow cursor = rows("pop-cursors").getFirst();
    Bytes firstNumber = Bytes.wrap(Arrays.copyOf(cursor.value().toArray(), Long.BYTES));
    get(
        site.storage.write(
            WriteBatch.of(new Mutation.Put("pop-cursors", cursor.key(), firstNumber))));
    site.restart();

    ReaderFixture reader = start();
    assertThat(reader.position).isEqualTo(2);
    assertThat(reader.pull()).isEmpty();
    site.pass(Duration.ofMillis(BACKOFF_MS));
    assertThat(reader.pull()).containsExactly("a1");
    reader.report(DONE, "a1");
    assertThat(reader.pull()).containsExactly("a2");
  }

  @Test
  void popConsumersGetOneMessageOfAKeyAtATime() {
    send("a1", "a2", "b1", "a3");
    List<PopFixture.Got> first = popByKey();
    assertThat(PopFixture.bodies(first)).containsExactly("a1", "b1");
    assertThat(popByKey()).isEmpty();
    popper.ack(first.getLast());
    site.restart();
    site.pass(Duration.ofMillis(LEASE_MS));

    for (String expected : List.of("a1", "a2", "a3")) {
      List<PopFixture.Got> next = popByKey();
      assertThat(PopFixture.bodies(next)).containsExactly(expected);
      popper.ackAll(next);
    }
    assertThat(popper.committed()).isEqualTo(4);
  }

  @Test
  void aConsumerThatChangesToQueueOrderGetsTheWaitingMessagesFirst() {
    send("a1", "a2", "b1", "b2");
    popper.ackAll(popByKey());
    send("a3");

    assertThat(PopFixture.bodies(popper.ordered("").pop(10, LEASE_MS)))
        .containsExactly("a2", "b2", "a3");
  }

  @Test
  void anOrderedListenerWaitsForTheLeasesOfAnEarlierReleaseWhichNameNoKey() {
    PopRequest byKey =
        popper
            .request(10, LEASE_MS, 60_000)
            .with(new ReaderOptions(KeyOrder.KEY_OR_QUEUE, 10, "new", LEASE_MS));
    send("a1", "a2");
    popper.ordered("").pop(1, LEASE_MS);

    CompletionStage<List<PopFixture.Got>> next =
        popper.door().pop(byKey).thenApply(PopFixture::got);
    assertThat(next).isNotDone();
    site.pass(Duration.ofMillis(LEASE_MS));
    assertThat(PopFixture.bodies(get(next))).containsExactly("a1", "a2");
    popper.ackAll(get(next));

    send("b1");
    List<PopFixture.Got> running = PopFixture.got(get(popper.door().pop(byKey)));
    send("b2", "c1");
    assertThat(PopFixture.bodies(PopFixture.got(get(popper.door().pop(byKey)))))
        .containsExactly("c1");
    next = popper.door().pop(byKey).thenApply(PopFixture::got);
    popper.ackAll(running);
    assertThat(next).isDone();
    assertThat(PopFixture.bodies(get(next))).containsExactly("b2");
  }

  private List<PopFixture.Got> popByKey() {
    return PopFixture.got(
        get(popper.door().pop(popper.request(10, LEASE_MS, 0).with(ReaderOptions.BY_KEY))));
  }

  /** Returns a reader that has failed at the first message, and has finished the other keys. */
  private ReaderFixture failAtFirstOf(String... bodies) {
    send(bodies);
    ReaderFixture reader = start();
    assertThat(reader.pull()).containsExactly(bodies);
    reader.report(FAILED, bodies[0]);
    reader.report(
        RETURNED,
        Arrays.stream(bodies)
            .skip(1)
            .filter(it -> it.charAt(0) == bodies[0].charAt(0))
            .toArray(String[]::new));
    reader.commit();
    return reader;
  }

  private ReaderFixture reader() {
    return new ReaderFixture(() -> site.broker.consuming(), QUEUE, "reader-" + readers++);
  }

  private ReaderFixture start() {
    ReaderFixture reader = reader();
    assertThat(reader.acquire().status()).isEqualTo(Status.ACCEPTED);
    return reader;
  }

  private void send(String... bodies) {
    for (String body : bodies) {
      site.send(
          Requests.to(TOPIC).body(body).property(PropertyNames.ORDERING_KEY, body.substring(0, 1)));
    }
  }

  private long lag() {
    return BrokerAdmin.of(site.broker).groups().status(GROUP).queues().stream()
        .mapToLong(it -> it.lag())
        .sum();
  }

  private List<TableRow> rows(String table) {
    return TableScan.all(site.storage.tables(), table);
  }
}
