package io.escrowmq.broker;

import static io.escrowmq.broker.PopFixture.bodies;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A group in which one consumer pops and another pulls. */
final class MixedModeTest {

  private static final long MINUTE = 60_000;
  private static final QueueId QUEUE = new QueueId("t", 0);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture popper = new PopFixture(fixture, "readers", "t");
  private FakeConnection puller = new FakeConnection("puller");
  private long position;
  private int sent;

  @BeforeEach
  void start() {
    fixture.topic("t", 1);
    join();
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aPopWaitsForTheCommitOfPulledMessages() {
    send(2);
    assertThat(pull()).containsExactly("0", "1");
    send(1);
    assertThat(BrokerFixture.get(popper.door().hasMessages(popper.request(1, 1, 0)))).isFalse();
    var waiting = popper.wait(9, MINUTE, MINUTE).toCompletableFuture();
    commit(1);
    assertThat(waiting).isNotDone();

    commit(2);
    assertThat(bodies(waiting.getNow(List.of()))).containsExactly("2");
  }

  @Test
  void aPullWaitsForTheAcknowledgementOfPoppedMessages() {
    send(3);
    List<Got> leased = popper.pop(2, MINUTE);
    var waiting = fixture.pull(BrokerFixture.pull(puller, QUEUE, 0, MINUTE)).toCompletableFuture();
    assertThat(waiting).isNotDone();

    popper.ackAll(leased);
    assertThat(waiting).isDone();
    assertThat(BrokerFixture.bodies(waiting.join())).isEmpty();
    assertThat(pull()).containsExactly("2");
  }

  @Test
  void aPopTakesOverFromAKilledMember() {
    send(2);
    assertThat(pull()).hasSize(2);
    commit(1);
    var waiting = popper.wait(9, MINUTE, MINUTE).toCompletableFuture();

    fixture.broker.groups().connectionClosed(puller);
    fixture.pass(Duration.ofSeconds(1));
    assertThat(bodies(waiting.getNow(List.of()))).containsExactly("1");
  }

  @Test
  void aMemberThatBeginsToPopReleasesTheMessagesThatItHasDropped() {
    puller = popper.connection;
    join();
    send(1);
    assertThat(pull()).hasSize(1);
    assertThat(popper.pop(9, MINUTE)).isEmpty();

    fixture.pass(Duration.ofSeconds(10));
    assertThat(bodies(popper.pop(9, MINUTE))).containsExactly("0");
  }

  @Test
  void acknowledgementsSurviveARestartAndBothTakeovers() {
    send(6);
    List<Got> leased = popper.pop(5, 5_000);
    popper.ackAll(List.of(leased.get(0), leased.get(2), leased.get(4)));
    fixture.restart();
    fixture.broker.offsets().commit("readers", QUEUE, 0, "");
    join();
    assertThat(pull()).isEmpty();

    fixture.pass(Duration.ofSeconds(5));
    assertThat(pull()).containsExactly("1", "3", "5");
    commit(2);
    fixture.broker.groups().connectionClosed(puller);
    assertThat(bodies(popper.pop(9, MINUTE))).containsExactly("3", "5");
  }

  @Test
  void poppedMessagesStayConsumedWhenAPullPassesThemAfterARestart() {
    send(40);
    List<Got> leased = new ArrayList<>(popper.pop(20, 5_000));
    leased.addAll(popper.pop(20, 5_000));
    popper.ackAll(leased.subList(1, 40));
    fixture.restart();
    join();
    fixture.pass(Duration.ofSeconds(5));
    PullAnswer first = BrokerFixture.get(fixture.pull(BrokerFixture.pull(puller, QUEUE, 0, 0)));
    assertThat(BrokerFixture.bodies(first)).containsExactly("0");
    assertThat(first.nextOffset()).isLessThan(40);
    commit(first.nextOffset());
    assertThat(pull()).isEmpty();
    commit(position);

    MessageDesk messages = fixture.broker.operations().messageAdmin();
    assertThat(fixture.messages(QUEUE))
        .hasSize(40)
        .map(it -> messages.courses(it).getFirst().state())
        .containsOnly(MessageDesk.State.CONSUMED);
  }

  @Test
  void aPendingRetryPassesToThePullingMemberOnceNobodyPops() {
    send(1);
    Delivery failed = popper.pop(1, MINUTE).getFirst().delivery();
    BrokerFixture.get(
        popper.door().reportFailure("readers", failed, 60 * MINUTE, ConsumerFailure.UNKNOWN));
    assertThat(pull()).isEmpty();

    fixture.pass(Duration.ofMinutes(1));
    assertThat(pull()).containsExactly("0");
  }

  @Test
  void aPositionFromBeforeAResetDoesNotSkipTheReplay() {
    send(4);
    assertThat(pull()).hasSize(4);
    commit(4);
    fixture.broker.operations().groups().progress().move("readers", Map.of(QUEUE, 0L));
    popper.ackAll(popper.pop(1, MINUTE));

    commit(4);
    assertThat(popper.committed()).isEqualTo(1);
    assertThat(pull()).containsExactly("1", "2", "3");
  }

  @Test
  void aToolReadsEverythingAndBlocksNobody() {
    send(3);
    popper.ack(popper.pop(2, MINUTE).getFirst());
    puller = new FakeConnection("tool");

    assertThat(pull()).containsExactly("0", "1", "2");
    assertThat(bodies(popper.pop(9, MINUTE))).containsExactly("2");
  }

  @Test
  void aToolCanGoBackOnlyWhileNoMemberPulls() {
    send(2);
    popper.ackAll(popper.pop(2, MINUTE));
    assertThat(pull()).isEmpty();
    assertThat(BrokerFixture.codeOf(() -> fixture.broker.offsets().commit("readers", QUEUE, 1)))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    fixture.broker.groups().connectionClosed(puller);
    fixture.broker.offsets().commit("readers", QUEUE, 1);
    assertThat(bodies(popper.pop(9, MINUTE))).containsExactly("1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberThatReconnectsTakesTurnsBeforeItsHeartbeat(boolean restart) {
    fixture.pass(Duration.ofSeconds(61));
    join();
    assertThat(pull()).isEmpty();
    fixture.broker.groups().connectionClosed(puller);
    send(3);
    popper.ackAll(popper.pop(2, MINUTE));
    if (restart) {
      fixture.restart();
    }

    commit(0);
    fixture.broker.offsets().commit("readers", QUEUE, 0, "");
    assertThat(popper.committed()).isEqualTo(2);
    assertThat(pullBeforeHeartbeat(0)).isEmpty();
    assertThat(pullBeforeHeartbeat(2)).containsExactly("2");
    assertThat(popper.pop(9, MINUTE)).isEmpty();
  }

  private List<String> pullBeforeHeartbeat(long offset) {
    PullRequest request =
        new PullRequest(
            new FakeConnection("reconnected"),
            "",
            "readers",
            QUEUE,
            offset,
            9,
            Integer.MAX_VALUE,
            OptionalLong.of(-1),
            0,
            Optional.of(new Subscription("t", Subscription.TAG, Subscription.ALL, 1)),
            1);
    return BrokerFixture.bodies(BrokerFixture.get(fixture.pull(request)));
  }

  @Test
  void aPullConsumerCanSeekBack() {
    join(puller, Heartbeat.ConsumeType.ACTIVELY, false);
    send(2);
    popper.ackAll(popper.pop(1, MINUTE));
    assertThat(pull()).containsExactly("1");

    position = 0;
    assertThat(pull()).containsExactly("0", "1");
  }

  @Test
  void aPoppingMemberIsAssignedNoQueues() {
    join(popper.connection, Heartbeat.ConsumeType.PASSIVELY, true);
    assertThat(fixture.broker.groups().assignableMembers("readers")).containsExactly(puller.id());

    fixture.broker.groups().connectionClosed(puller);
    assertThat(fixture.broker.groups().assignableMembers("readers"))
        .containsExactly(popper.connection.id());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyMessageIsProcessedOnceThroughKills(boolean ordered) {
    Random random = new Random(Seeds.seed("MixedModeTest"));
    fixture.broker.operations().groups().createOrUpdate(GroupConfig.of("readers", 1_000));
    RandomRun run = new RandomRun(ordered ? popper.ordered("") : popper);
    for (int step = 0; step < 3_000; step++) {
      if (step < 2_000 && step % 40 == 0) {
        send(4);
      }
      run.step(random.nextInt(12), ordered ? 0 : random.nextInt(8));
    }

    assertThat(run.processed).hasSize(sent).doesNotHaveDuplicates();
    assertThat(run.byPop).isBetween(1, sent - 1);
    if (ordered) {
      assertThat(run.processed).isSorted();
    }
  }

  private final class RandomRun {
    private final PopFixture consumer;
    private final List<Got> leased = new ArrayList<>();
    private final List<String> pulled = new ArrayList<>();
    private final List<Integer> processed = new ArrayList<>();
    private int byPop;

    RandomRun(PopFixture consumer) {
      this.consumer = consumer;
    }

    void step(int action, int index) {
      switch (action) {
        case 0, 1 -> leased.addAll(consumer.pop(3, 1_000));
        case 2 -> pulled.addAll(pull());
        case 3, 4, 5, 6 -> processLeased(index);
        case 7, 8, 9 -> processPulled();
        case 10 -> { // The POP consumer is killed.
          leased.clear();
          fixture.pass(Duration.ofSeconds(1));
        }
        default -> { // The pulling consumer is killed.
          pulled.clear();
          fixture.broker.groups().connectionClosed(puller);
          leased.addAll(consumer.pop(3, 1_000));
          join();
          position = popper.committed();
          pulled.addAll(pull());
        }
      }
    }

    private void processLeased(int index) {
      if (!leased.isEmpty()) {
        Got got = leased.remove(index % leased.size());
        processed.add(Integer.valueOf(got.body()));
        consumer.ackAll(List.of(got));
        byPop++;
      }
    }

    private void processPulled() {
      if (!pulled.isEmpty()) {
        processed.add(Integer.valueOf(pulled.removeFirst()));
      }
      long offset = pulled.isEmpty() ? position : Long.parseLong(pulled.getFirst());
      fixture.broker.offsets().commit("readers", QUEUE, offset, puller.id());
    }
  }

  private void join() {
    join(puller, Heartbeat.ConsumeType.PASSIVELY, false);
  }

  private void join(FakeConnection connection, Heartbeat.ConsumeType type, boolean pops) {
    Heartbeat.Consumer member =
        new Heartbeat.Consumer(
            "readers",
            type,
            Heartbeat.MessageModel.CLUSTERING,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(new Subscription("t", Subscription.TAG, Subscription.ALL, 1)),
            false,
            pops,
            false);
    fixture
        .broker
        .groups()
        .heartbeat(connection, new Heartbeat(connection.id(), Set.of(), List.of(member)));
  }

  private void send(int count) {
    for (int i = 0; i < count; i++) {
      fixture.send("t", Integer.toString(sent++));
    }
  }

  /** Pulls until the position stays the same. */
  private List<String> pull() {
    List<String> received = new ArrayList<>();
    long before;
    do {
      before = position;
      PullAnswer answer =
          BrokerFixture.get(fixture.pull(BrokerFixture.pull(puller, QUEUE, position, 0)));
      position = answer.nextOffset();
      received.addAll(BrokerFixture.bodies(answer));
    } while (position != before);
    return received;
  }

  private void commit(long offset) {
    fixture.broker.offsets().commitProgress("readers", QUEUE, offset);
  }
}
