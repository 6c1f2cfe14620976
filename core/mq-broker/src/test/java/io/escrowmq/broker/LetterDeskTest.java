package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Target;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.letters.MessageDesk.Course;
import io.escrowmq.spi.protocol.letters.MessageDesk.DelayedPage;
import io.escrowmq.spi.protocol.letters.MessageDesk.Event;
import io.escrowmq.spi.protocol.letters.MessageDesk.State;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What operators hear about single messages, and dead letters that they send again. */
final class LetterDeskTest {

  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final QueueId LETTERS = new QueueId("%DLQ%g", 0);

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void prepare() {
    fixture.topic("orders", 1);
    join("g", "orders", "%RETRY%g");
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  /** Else it would start a saga whose topics nobody has asked the rights for. */
  @Test
  void aLetterThatSaysItIsFromTheTopicOfSagasDoesNotGoThere() {
    String start = "{\"saga\":\"s\",\"key\":\"k\",\"steps\":[{\"name\":\"a\",\"command\":1}]}";
    fixture.send(SagaDesk.TOPIC, start);
    fixture.send(
        Requests.to("%RETRY%g")
            .property(MessageProperties.RETRY_TOPIC, SagaDesk.TOPIC)
            .reconsumed(1, 1)
            .body(start));

    desk().resend(order(false, 0));
    assertThatThrownBy(() ->
            BrokerAdmin.of(fixture.broker)
                .deadLetters()
                .change(
                    new DeadLetterChange(
                        order(true, 0), new DeadLetterChange.Move(SagaDesk.TOPIC), false)))
        .hasMessageContaining("belongs to the system");
    assertThat(fixture.messages(SagaDesk.TOPIC, 0)).hasSize(1);
  }

  @Test
  void aMessageThatFailedIsFollowedToItsDeathAndBack() {
    fixture.send(Requests.to("orders").body("m").key("KEY"));
    fixture.send(Requests.to("orders").body("other").key("OTHER"));
    Message first = fixture.messages(ORDERS).getFirst();
    assertThat(course(first)).isEqualTo(new Course("g", State.WAITING, 0, List.of()));

    giveBack(first, 1);
    commit(ORDERS, 2);
    long firstFailureMs = fixture.time.nowMs();
    assertThat(course(first).state()).isEqualTo(State.RETRYING);
    assertThat(course(first).steps())
        .containsExactly(
            new MessageDesk.Step(Event.GIVEN_BACK, firstFailureMs, 1, ""),
            new MessageDesk.Step(Event.DUE, firstFailureMs + 1_000, 1, ""));
    assertThat(course(fixture.messages(ORDERS).getLast()).state()).isEqualTo(State.CONSUMED);

    fixture.pass(Duration.ofSeconds(1));
    Message second = fixture.messages("%RETRY%g", 0).getFirst();
    assertThat(course(first).state()).as("it is there again").isEqualTo(State.RETRYING);
    giveBack(second, -1);
    commit(second.queueId(), 1);
    assertThat(course(first).state()).isEqualTo(State.DEAD);
    assertThat(course(first).attempts()).isEqualTo(2);
    assertThat(course(first).steps().getLast().detail()).isEqualTo("a consumer gave it up");
    assertThat(DeathReason.of(fixture.messages(LETTERS).getFirst().propertiesText()))
        .contains(DeathReason.GIVEN_UP);

    fixture.pass(Duration.ofSeconds(1));
    assertThat(desk().resend(order(false, 0)))
        .isEqualTo(new DeadLetterDesk.Outcome(Target.GROUP, 1, 0, 0));
    assertThat(course(first).state()).isEqualTo(State.RETRYING);
    assertThat(course(first).attempts()).as("it begins anew").isZero();
    assertThat(course(first).steps())
        .extracting(MessageDesk.Step::event)
        .containsExactly(Event.GIVEN_BACK, Event.DUE, Event.DEAD, Event.RESENT);
    assertThat(course(first).steps().getLast().detail())
        .isEqualTo("to this group by ann: ticket 7");
    commit(second.queueId(), 2);
    assertThat(course(first).state()).isEqualTo(State.CONSUMED);
  }

  private void change(DeadLetterChange.Operation operation, long... offsets) {
    fixture.time.advanceMs(10);
    BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(new DeadLetterChange(order(true, offsets), operation, false));
  }

  @Test
  void aGroupsDeletionCountsEachUnfinishedMessageOnce() {
    List.of("open", "resent", "purged").forEach(it -> dead(it, it));
    commit(ORDERS, 3);
    change(new DeadLetterChange.ResendToGroup(true), 1);
    change(new DeadLetterChange.Purge(), 2);

    var effect = BrokerAdmin.of(fixture.broker).groups().previewDeletion("g");

    assertThat(effect.deadLetters()).isOne();
    assertThat(effect.retries()).isOne();
    assertThat(effect.unfinished()).isEqualTo(2);
  }

  @Test
  void aPurgeOnlyAddsToTheHistoryOfAResentMessage() {
    Message original = dead("m", "KEY");
    commit(ORDERS, 1);
    change(new DeadLetterChange.ResendToGroup(true), 0);
    change(new DeadLetterChange.ResendToGroup(true), 0);
    commit(new QueueId("%RETRY%g", 0), 2);
    List<MessageDesk.Step> before = course(original).steps();
    assertThat(before)
        .extracting(MessageDesk.Step::event)
        .containsExactly(Event.DEAD, Event.RESENT, Event.RESENT);

    change(new DeadLetterChange.Purge(), 0);
    MessageDesk.Step purge =
        new MessageDesk.Step(Event.PURGED, fixture.time.nowMs(), 1, "by ann: ticket 7");
    fixture.restart();

    assertThat(fixture.messages(LETTERS)).isEmpty();
    assertThat(course(original).state()).isEqualTo(State.CONSUMED);
    assertThat(course(original).steps()).hasSize(4).containsSequence(before).endsWith(purge);
  }

  @Test
  void aRemovalIsOneStepWhetherOrNotAnOlderLetterRemains() {
    fixture.topic("review", 1);
    List<Message> originals = List.of(dead("a", "A"), dead("b", "B"), dead("c", "C"));
    commit(ORDERS, 3);
    MessageDesk.Step death = course(originals.get(1)).steps().getFirst();

    change(new DeadLetterChange.Purge(), 1);
    change(new DeadLetterChange.Move("review"), 2);

    Course purged = course(originals.get(1));
    Course moved = course(originals.get(2));
    assertThat(purged.state()).isEqualTo(State.DEAD);
    assertThat(purged.steps())
        .startsWith(death)
        .extracting(MessageDesk.Step::event)
        .containsExactly(Event.DEAD, Event.PURGED);
    assertThat(moved.steps())
        .extracting(MessageDesk.Step::detail)
        .containsExactly("a consumer gave it up", "to review by ann: ticket 7");
    assertThat(course(originals.getFirst()).steps()).containsExactly(death);

    change(new DeadLetterChange.Purge(), 0);
    assertThat(fixture.messages(LETTERS)).isEmpty();
    assertThat(course(originals.get(1))).isEqualTo(purged);
    assertThat(course(originals.get(2))).isEqualTo(moved);
  }

  @Test
  void aReplacedLetterStaysInTheHistory() {
    Message original = dead("m", "KEY");
    fixture.pass(Duration.ofMinutes(10));
    fixture.broker.operations().groups().progress().move("g", Map.of(ORDERS, 0L));
    giveBack(original, -1);
    commit(ORDERS, 1);
    List<MessageDesk.Step> before = course(original).steps();
    assertThat(before).filteredOn(it -> it.event() == Event.DEAD).hasSize(2);

    change(new DeadLetterChange.Purge(), 0, 1);

    assertThat(fixture.messages(LETTERS)).isEmpty();
    assertThat(course(original).steps()).containsSequence(before);
  }

  @Test
  void aLetterThatIsSentAgainIsAsItWasBeforeItFailed() {
    Message original = dead("m", "KEY");
    desk().resend(order(false, 0));
    Message again = fixture.messages("%RETRY%g", 0).getLast();
    assertThat(SampleMessages.textOf(again)).isEqualTo("m");
    assertThat(again.reconsumeTimes()).isZero();
    assertThat(again.uniqueKey()).isEqualTo(original.uniqueKey());
    assertThat(again.property("RETRY_TOPIC")).contains("orders");
    assertThat(again.propertiesText())
        .doesNotContain("DLQ_")
        .containsOnlyOnce("EMQ_")
        .contains("EMQ_ORIGINAL_PLACE");
  }

  @Test
  void aLetterIsOpenUntilItWasSentAgainByWhateverMeans() {
    for (String key : List.of("A", "B", "C")) {
      fixture.send(Requests.to("orders").body(key).key(key));
    }
    fixture.messages(ORDERS).forEach(message -> giveBack(message, -1));
    commit(ORDERS, 3);
    assertThat(open(0)).isEqualTo(new DeadLetterDesk.Open(3, 0));

    fixture.time.advanceMs(10);
    desk().resend(order(false, 0));
    assertThat(open(0)).isEqualTo(new DeadLetterDesk.Open(2, 1));
    assertThat(open(2)).isEqualTo(new DeadLetterDesk.Open(1, 2));

    // As RocketMQ's tools do it: the same message under the same id, to its topic.
    fixture.send(Requests.to("orders").body("B").key("B"));
    assertThat(open(0).count()).as("not consumed yet").isEqualTo(2);
    commit(ORDERS, 4);
    assertThat(open(0)).isEqualTo(new DeadLetterDesk.Open(1, 2));

    giveBack(fixture.messages("%RETRY%g", 0).getFirst(), -1);
    assertThat(open(0).count()).as("it failed again").isEqualTo(2);
    desk().resend(order(false, 3));
    desk().consumed("g", new Letter(0, 2), "a tool");
    assertThat(open(0).count()).isZero();
  }

  private DeadLetterDesk.Open open(long from) {
    long end = fixture.broker.offsets().bounds(LETTERS).max();
    return desk().open(LETTERS, from, end);
  }

  @Test
  void twoClicksAreOneMessage() {
    dead("m", "KEY");
    desk().resend(order(false, 0, 0));
    assertThat(desk().resend(order(false, 0)).before()).isEqualTo(1);
    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("m");
    long firstMs = desk().resends(LETTERS, List.of(0L)).get(0L).atMs();

    fixture.pass(Duration.ofSeconds(5));
    fixture.restart();
    join("g", "orders", "%RETRY%g");
    assertThat(desk().resend(order(true, 0)).sent()).isEqualTo(1);
    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("m", "m");
    assertThat(desk().resends(LETTERS, List.of(0L, 7L)))
        .isEqualTo(
            Map.of(
                0L, new DeadLetterDesk.Resend(firstMs + 5_000, Target.GROUP, "ann", "ticket 7")));
  }

  @Test
  void aLetterIsNotTakenForSentWhenTheStoreIsFull() {
    dead("m", "KEY");
    fixture.storage.failWith(new StorageException.Full("no space"));
    assertThat(BrokerFixture.codeOf(() -> desk().resend(order(false, 0))))
        .isEqualTo(ErrorCode.STORE_FULL);
    fixture.storage.failWith(null);
    assertThat(desk().resends(LETTERS, List.of(0L))).isEmpty();
    assertThat(desk().resend(order(false, 0)).sent()).isEqualTo(1);
  }

  @Test
  void aResendIsRefusedUnlessTheGroupIsKnownToReadRetries() {
    dead("m", "KEY");
    fixture.restart();
    assertThatThrownBy(() -> desk().resend(order(false, 0))).hasMessageContaining("read retries");

    commit(new QueueId("%RETRY%g", 0), 0);
    assertThat(desk().resend(order(false, 0)).sent()).isEqualTo(1);

    join("g", "orders"); // as a lite pull consumer does
    assertThatThrownBy(() -> desk().resend(order(true, 0))).hasMessageContaining("read retries");
    assertThat(fixture.messages(ORDERS)).hasSize(1);
    assertThat(BrokerFixture.codeOf(() -> desk().target("nobody")))
        .isEqualTo(ErrorCode.GROUP_NOT_FOUND);
  }

  @Test
  void lettersThatAreGoneAreCountedAndTheirMarksForgotten() {
    dead("a", "A");
    dead("b", "B");
    desk().resend(order(false, 0, 1));
    fixture.storage.write(WriteBatch.of(new Mutation.Trim(LETTERS, 1)));
    assertThat(desk().resend(order(true, 0, 1)))
        .isEqualTo(new DeadLetterDesk.Outcome(Target.GROUP, 1, 0, 1));
    assertThat(marks()).isEqualTo(2);
    fixture.pass(Duration.ofHours(1));
    assertThat(marks()).isEqualTo(1);
    fixture.broker.operations().groups().delete("g", true);
    fixture.pass(Duration.ofHours(1));
    assertThat(marks()).isZero();
  }

  private int marks() {
    return fixture
        .storage
        .tables()
        .scan("dead-letter-resends", Bytes.EMPTY, Optional.empty(), 10)
        .size();
  }

  @Test
  void aGroupThatDoesNotWantAMessageIsSaidTo() {
    fixture
        .broker
        .groups()
        .heartbeat(new FakeConnection("d"), BrokerFixture.consumer("d", "picky", "orders", "gold"));
    fixture.send(Requests.to("orders").property("TAGS", "silver").key("S"));
    fixture.send(Requests.to("orders").property("TAGS", "gold").key("G"));
    List<Message> messages = fixture.messages(ORDERS);
    assertThat(course("picky", messages.getFirst()).state()).isEqualTo(State.NOT_SUBSCRIBED);
    assertThat(course("picky", messages.getLast()).state()).isEqualTo(State.WAITING);
    assertThat(fixture.broker.operations().messageAdmin().courses(messages.getFirst()))
        .extracting(Course::consumerGroup)
        .containsExactly("g", "picky");
  }

  @Test
  void aGroupThatPopsIsFollowedByItsLeases() {
    join("popping", "orders");
    PopFixture pops = new PopFixture(fixture, "popping", "orders");
    fixture.send(Requests.to("orders").key("A"));
    fixture.send(Requests.to("orders").key("B"));
    Message first = fixture.messages(ORDERS).getFirst();
    Message second = fixture.messages(ORDERS).getLast();
    assertThat(course("popping", first).state()).isEqualTo(State.WAITING);
    List<PopFixture.Got> got = pops.pop(2, 1_000);
    assertThat(course("popping", first).state()).as("out").isEqualTo(State.IN_FLIGHT);
    pops.ack(got.getLast());
    assertThat(course("popping", second).state())
        .as("done, though the one before it is not")
        .isEqualTo(State.CONSUMED);
    fixture.pass(Duration.ofSeconds(1));
    pops.pop(1, 1_000);
    assertThat(course("popping", first))
        .isEqualTo(new Course("popping", State.RETRYING, 1, List.of()));
  }

  @Test
  void delayedMessagesAreListedSoonestFirst() {
    long now = fixture.time.nowMs();
    fixture.topic("other", 1);
    for (int minute : List.of(3, 1, 2)) {
      fixture.send(
          Requests.to(minute == 2 ? "other" : "orders")
              .key("K" + minute)
              .property("KEYS", "a b")
              .property("TIMER_DELIVER_MS", "" + (now + minute * 60_000L)));
    }
    fixture.send(Requests.to("orders").key("F"));
    giveBack(fixture.messages(ORDERS).getFirst(), 5);

    DelayedPage first = delayed(Optional.empty(), Optional.empty(), 2);
    assertThat(first.total()).as("without the one on its way to another attempt").isEqualTo(3);
    assertThat(first.messages())
        .usingRecursiveFieldByFieldElementComparatorIgnoringFields("id")
        .containsExactly(
            new MessageDesk.DelayedMessage("orders", "K1", List.of("a", "b"), now, now + 60_000),
            new MessageDesk.DelayedMessage("other", "K2", List.of("a", "b"), now, now + 120_000));
    DelayedPage second = delayed(Optional.empty(), first.cursor(), 2);
    assertThat(second.messages()).extracting(it -> it.uniqueKey()).containsExactly("K3");
    assertThat(second.cursor()).isEmpty();
    assertThat(delayed(Optional.of("other"), Optional.empty(), 9).messages()).hasSize(1);
    assertThat(delayed(Optional.of("%RETRY%g"), Optional.empty(), 9).messages())
        .extracting(it -> it.uniqueKey())
        .containsExactly("F");
    for (String cursor : List.of("x", "-", "12-34", "")) {
      assertThat(BrokerFixture.codeOf(() -> delayed(Optional.empty(), Optional.of(cursor), 1)))
          .isEqualTo(ErrorCode.INVALID_PARAMETER);
    }
  }

  private DelayedPage delayed(Optional<String> topic, Optional<String> cursor, int limit) {
    return fixture.broker.operations().messageAdmin().delayed(topic, cursor, limit);
  }

  /** A member as official push consumers are: they say what they read. */
  private void join(String group, String... topics) {
    Set<Subscription> subscriptions = new java.util.HashSet<>();
    for (String topic : topics) {
      subscriptions.add(new Subscription(topic, Subscription.TAG, Subscription.ALL, 1));
    }
    fixture
        .broker
        .groups()
        .heartbeat(
            new FakeConnection(group),
            new Heartbeat(
                "member-of-" + group,
                Set.of(),
                List.of(
                    new Heartbeat.Consumer(
                        group,
                        Heartbeat.ConsumeType.PASSIVELY,
                        Heartbeat.MessageModel.CLUSTERING,
                        Heartbeat.ConsumeFrom.FIRST_OFFSET,
                        subscriptions))));
  }

  private Message dead(String body, String key) {
    fixture.send(Requests.to("orders").body(body).key(key));
    Message message = fixture.messages(ORDERS).getLast();
    giveBack(message, -1);
    return message;
  }

  @Test
  void aDeadLetterHasTheBoundedExceptionUntilItIsResent() {
    fixture.send(Requests.to("orders").body("m"));
    long position = fixture.messages(ORDERS).getFirst().position();
    ConsumerFailure failure = new ConsumerFailure("a.Broke", "no\u0002funds" + "!".repeat(40_000));
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBack(new SendBackRequest("g", position, "", -1, OptionalInt.of(2), 3, failure)));
    desk().resend(order(false, 0));

    Message letter = fixture.messages(LETTERS).getFirst();
    assertThat(letter.property("EMQ_EXCEPTION_CLASS")).contains("a.Broke");
    assertThat(letter.property("EMQ_EXCEPTION_MESSAGE")).contains("no funds" + "!".repeat(992));
    assertThat(letter.reconsumeTimes()).isEqualTo(3);
    assertThat(DeathReason.of(letter.propertiesText())).contains(DeathReason.ATTEMPTS_USED_UP);
    assertThat(fixture.messages("%RETRY%g", 0).getLast().propertiesText())
        .doesNotContain("EMQ_EXCEPTION");
  }

  @Test
  void aDeadLetterDoesNotInheritTheExceptionOfAnEarlierFailure() {
    fixture.send(Requests.to("orders").property("EMQ_EXCEPTION_CLASS", "a.Old").body("m"));
    giveBack(fixture.messages(ORDERS).getFirst(), -1);

    assertThat(fixture.messages(LETTERS).getFirst().property("EMQ_EXCEPTION_CLASS")).isEmpty();
  }

  private void giveBack(Message message, int level) {
    giveBack("g", message, level);
  }

  private void giveBack(String group, Message message, int level) {
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBack(
                new SendBackRequest(group, message.position(), "", level, OptionalInt.empty())));
  }

  private void commit(QueueId queue, long offset) {
    BrokerFixture.get(
            fixture.pull(BrokerFixture.pull(new FakeConnection("c"), queue, 0, 0, "*", "g")))
        .close();
    fixture.broker.offsets().commit("g", queue, offset);
  }

  private Course course(Message message) {
    return course("g", message);
  }

  private Course course(String group, Message message) {
    return fixture.broker.operations().messageAdmin().courses(message).stream()
        .filter(it -> it.consumerGroup().equals(group))
        .findFirst()
        .orElseThrow();
  }

  private DeadLetterDesk desk() {
    return fixture.broker.operations().messageAdmin().deadLetters();
  }

  private static Order order(boolean again, long... offsets) {
    return new Order(
        "g",
        Arrays.stream(offsets).mapToObj(it -> new Letter(0, it)).toList(),
        again,
        "ann",
        "ticket 7");
  }
}
