package io.escrowmq.broker;

import static io.escrowmq.spi.protocol.letters.MessageDesk.State.CONSUMED;
import static io.escrowmq.spi.protocol.letters.MessageDesk.State.DEAD;
import static io.escrowmq.spi.protocol.letters.MessageDesk.State.IN_FLIGHT;
import static io.escrowmq.spi.protocol.letters.MessageDesk.State.NOT_SUBSCRIBED;
import static io.escrowmq.spi.protocol.letters.MessageDesk.State.PASSED;
import static io.escrowmq.spi.protocol.letters.MessageDesk.State.SKIPPED;
import static io.escrowmq.spi.protocol.letters.MessageDesk.State.WAITING;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A group's state of each message after reads, resets and skips. */
final class MessageStateTest {

  private static final QueueId QUEUE = new QueueId("orders", 0);
  private static final Author ANN = Author.of("ann", "rest", "ticket 7");

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture member = new PopFixture(fixture, "g", "orders");
  private final FakeConnection connection = new FakeConnection("c");

  @BeforeEach
  void sendThree() {
    fixture.topic("orders", 1);
    List.of("a", "b", "c").forEach(this::send);
    admin().ensureExists("g");
  }

  @Test
  void aResetSkipsOnlyUnfinishedMessagesAndNamesItsOperator() throws Exception {
    member.ack(member.pop(2, 1_000).getLast());
    assertThat(states()).containsExactly(IN_FLIGHT, CONSUMED, WAITING);
    long atMs = fixture.time.nowMs();
    reset(3);
    fixture.restart();

    assertThat(states()).containsExactly(SKIPPED, CONSUMED, SKIPPED);
    assertThat(courses().getFirst().steps())
        .containsExactly(
            new MessageDesk.Step(MessageDesk.Event.SKIPPED, atMs, 0, "by ann: ticket 7"));
  }

  @Test
  void aSkipPassesTheAcknowledgedMessagesBehindADeletedOne() throws Exception {
    member.ack(member.pop(2, 60_000).getLast());
    StoreWrites.atomic(fixture.storage, new Mutation.Trim(QUEUE, 1));

    assertThat(admin().skip("g", QUEUE, 1, true)).isFalse();
    assertThat(skip(2)).isTrue();
    assertThat(skip(2)).isFalse();
    assertThat(member.pop(3, 60_000)).isEmpty();
    assertThat(states()).startsWith(CONSUMED);
  }

  @Test
  void aSkippedMessageIsConsumedByAReplay() throws Exception {
    reset(3);
    reset(1);
    member.ackAll(member.pop(1, 1_000));
    fixture.restart();

    assertThat(states()).containsExactly(SKIPPED, CONSUMED, WAITING);
  }

  @Test
  void theFilterOfTheReadDecidesAfterItsConsumerHasLeft() {
    member.ackAll(member.wanting("TAG", "b").pop(1, 1_000));
    send("d");
    pull(2, "a || d");
    commit(4);
    fixture.restart();

    assertThat(states()).containsExactly(NOT_SUBSCRIBED, CONSUMED, NOT_SUBSCRIBED, CONSUMED);
  }

  @Test
  void aCommitWithoutAReadIsNoEvidence() {
    commit(1);
    pull(1, "*");
    assertThat(states()).containsExactly(PASSED, IN_FLIGHT, IN_FLIGHT);
    send("d");
    commit(4);
    fixture.restart();
    send("e");
    commit(5);

    assertThat(states()).containsExactly(PASSED, CONSUMED, CONSUMED, PASSED, PASSED);
  }

  @Test
  void progressDoesNotRewriteTheHistoryAndDeletionRemovesIt() {
    member.ackAll(member.pop(1, 1_000));
    List<TableRow> first = rows();
    member.ackAll(member.pop(2, 1_000));
    assertThat(rows()).hasSize(1).isEqualTo(first);

    fixture.broker.operations().groups().delete("g", true);
    assertThat(rows()).isEmpty();
  }

  @Test
  void aSkipFreesAnOrderedQueueWithoutCountingAttempts() throws Exception {
    PopFixture.Got blocking = member.ordered("").pop(3, 60_000).getFirst();
    assertThat(skip(1)).isFalse();
    assertThat(admin().skip("g", QUEUE, 0, true)).isTrue();
    assertThat(skip(0)).isTrue();
    assertThat(skip(0)).isFalse();

    assertThat(member.change(blocking, 1_000).outcome()).isEqualTo(Delivery.Outcome.STALE);
    List<PopFixture.Got> rest = member.pop(3, 60_000);
    assertThat(PopFixture.bodies(rest)).containsExactly("b", "c");
    assertThat(rest).allMatch(it -> it.reconsumeTimes() == 0);
    member.ackAll(rest);
    fixture.restart();
    assertFirstWasSkipped();
  }

  @Test
  void aSkippedMessageIsConsumedByTheDirectConsumptionOfItsDeadLetter() throws Exception {
    member.pop(1, 1_000);
    assertThat(skip(0)).isTrue();

    fixture
        .broker
        .operations()
        .messageAdmin()
        .deadLetters()
        .consumed("g", new DeadLetterDesk.Letter(0, 0), "ann");
    fixture.restart();

    assertThat(states()).containsExactly(CONSUMED, WAITING, WAITING);
  }

  @Test
  void aSkipKeepsTheOtherLeasesOfAGroupThatNoLongerPopsInOrder() throws Exception {
    member.ackAll(new PopFixture(fixture, "g", "orders").ordered("").pop(1, 60_000));
    assertThat(member.pop(2, 60_000)).hasSize(2);

    assertThat(skip(1)).isTrue();

    assertThat(member.pop(2, 60_000)).isEmpty();
  }

  @Test
  void aCommitOfTheSameOffsetAfterARestartKeepsTheEvidenceOfPops() {
    member.pop(1, 1_000);
    fixture.restart();
    commit(0);
    fixture.pass(Duration.ofSeconds(2));

    member.ackAll(member.pop(3, 1_000));

    assertThat(states()).containsExactly(CONSUMED, CONSUMED, CONSUMED);
  }

  @Test
  void aSkipKeepsLaterAcknowledgements() throws Exception {
    member.ackAll(member.pop(3, 1_000).subList(1, 3));
    fixture.restart();

    assertThat(skip(0)).isTrue();
    assertThat(member.committed()).isEqualTo(3);
    assertFirstWasSkipped();
  }

  @Test
  void aSkipRedirectsAPullingConsumerAndNeverRewinds() throws Exception {
    pull(0, "*");
    assertThat(skip(0)).isTrue();
    assertThat(pull(3, "*")).isEqualTo(PullAnswer.Status.OFFSET_MOVED);
    pull(1, "*");
    commit(3);

    assertThat(skip(1)).isFalse();
    assertFirstWasSkipped();
  }

  @Test
  void aSkipRedirectsAPullingConsumerAlthoughALeaseRemainsFromPop() throws Exception {
    member.pop(1, 60_000);
    pull(0, "*");

    assertThat(skip(0)).isTrue();

    assertThat(pull(3, "*")).isEqualTo(PullAnswer.Status.OFFSET_MOVED);
  }

  private void assertFirstWasSkipped() {
    assertThat(states()).containsExactly(DEAD, CONSUMED, CONSUMED);
    assertThat(fixture.bodies("%DLQ%g", 0)).containsExactly("a");
    assertThat(courses().getFirst().steps())
        .extracting(MessageDesk.Step::detail)
        .containsExactly("an operator skipped it", "by ann: ticket 7");
  }

  private List<TableRow> rows() {
    return fixture.storage.tables().scan("offset-history", Bytes.EMPTY, Optional.empty(), 10);
  }

  private void send(String name) {
    fixture.send(Requests.to("orders").body(name).property("TAGS", name).key(name));
  }

  private PullAnswer.Status pull(long offset, String tags) {
    try (PullAnswer answer =
        BrokerFixture.get(
            fixture.pull(BrokerFixture.pull(connection, QUEUE, offset, 0, tags, "g")))) {
      return answer.status();
    }
  }

  private void commit(long offset) {
    fixture.broker.offsets().commit("g", QUEUE, offset);
  }

  private void reset(long offset) throws Exception {
    ANN.call(() -> {
      fixture.broker.operations().groups().progress().move("g", Map.of(QUEUE, offset));
      return true;
    });
  }

  private boolean skip(long offset) throws Exception {
    return ANN.call(() -> admin().skip("g", QUEUE, offset, false));
  }

  private GroupAdmin admin() {
    return BrokerAdmin.of(fixture.broker).groups();
  }

  private List<MessageDesk.Course> courses() {
    MessageDesk messages = fixture.broker.operations().messageAdmin();
    return fixture.messages(QUEUE).stream().map(it -> messages.courses(it).getFirst()).toList();
  }

  private List<MessageDesk.State> states() {
    return courses().stream().map(MessageDesk.Course::state).toList();
  }
}
