package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.letters.DeadLetterChange.Effect;
import io.escrowmq.broker.letters.DeadLetterChange.Move;
import io.escrowmq.broker.letters.DeadLetterChange.Operation;
import io.escrowmq.broker.letters.DeadLetterChange.Purge;
import io.escrowmq.broker.letters.DeadLetterChange.ResendToGroup;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.Delivery;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Resends, moves and purges of the dead letters of a POP group. */
final class DeadLetterChangeTest {
  private static final QueueId LETTERS = new QueueId("%DLQ%g", 0);
  private static final QueueId RESENT = new QueueId("%RETRY%g+orders", 0);
  private static final Operation RESEND = new ResendToGroup(false);

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture member = new PopFixture(fixture, "g", "orders");

  @BeforeEach
  void createTopics() {
    fixture.topic("orders", 4);
    fixture.topic("parked", 1);
  }

  @Test
  void aResentLetterReachesOnlyItsGroupAndTopicAlsoAfterRestarts() {
    fail("a");
    PopFixture other = new PopFixture(fixture, "other", "orders");
    other.ackAll(other.pop(9, 1_000));
    fixture.restart();

    change(RESEND, 0);

    assertThat(other.pop(9, 1_000)).isEmpty();
    assertThat(new PopFixture(fixture, "g", "parked").pop(9, 1_000)).isEmpty();
    assertThat(fixture.bodies("orders", 0)).containsExactly("a");
    assertThat(fixture.broker.operations().groups().progress().of("g")).containsEntry(RESENT, 0L);
    assertThat(stateOfFirst()).isEqualTo(MessageDesk.State.RETRYING);
    Got got = member.pop(9, 1_000).getFirst();
    assertThat(got.delivery().queue().topic()).isEqualTo("orders");
    assertThat(got.reconsumeTimes()).isZero();
    fixture.restart();
    member.ackAll(List.of(got));
    fixture.pass(Duration.ofSeconds(2));
    assertThat(member.pop(9, 1_000)).isEmpty();
    assertThat(stateOfFirst()).isEqualTo(MessageDesk.State.CONSUMED);

    fixture.broker.operations().groups().delete("g", true);
    assertThat(fixture.broker.topics().configured(RESENT.topic())).isEmpty();
  }

  @Test
  void aResentLetterWakesAPopOfAnyQueueIsRetriedAndCanFailAgain() {
    fail("a");
    var waiting = member.every(2, 1).wait(9, 60_000, 10_000);
    change(RESEND, 0);
    Got first = BrokerFixture.get(waiting).getFirst();
    assertThat(first.delivery().queue()).isEqualTo(new QueueId("orders", 1));

    member.change(first, 1_000);
    waiting = member.wait(9, 60_000, 10_000);
    fixture.pass(Duration.ofSeconds(1));
    Got second = BrokerFixture.get(waiting).getFirst();
    assertThat(second.reconsumeTimes()).isEqualTo(1);

    giveUp(second);
    assertThat(MessageOrigin.all(member.deadLetters().get(1))).containsExactly("orders");
    change(RESEND, 1);
    assertThat(PopFixture.bodies(member.pop(9, 1_000))).containsExactly("a");
  }

  @Test
  void anOrderedGroupReceivesResentLettersOneAfterAnother() {
    fail("a", "b");
    change(RESEND, 1, 0);

    List<Got> first = member.ordered("").pop(1, 1_000);
    assertThat(PopFixture.bodies(first)).containsExactly("a");
    assertThat(member.pop(1, 1_000)).isEmpty();
    member.ackAll(first);
    assertThat(PopFixture.bodies(member.pop(1, 1_000))).containsExactly("b");
  }

  @Test
  void aGroupThatHasChangedToPullingReceivesTheLetterInItsRetryTopic() {
    fail("a");
    fixture.restart();
    fixture.send(Requests.to("orders").queue(0).body("pulled"));
    fixture.broker.offsets().commit("g", new QueueId("orders", 0), 2);
    fixture.broker.offsets().commit("g", new QueueId("%RETRY%g", 0), 0);

    change(RESEND, 0);

    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("a");
  }

  @Test
  void aGroupThatHasPoppedOnlyARemovedQueueReceivesTheLetter() {
    fixture.send(Requests.to("orders").queue(3).body("a"));
    giveUp(new PopFixture(fixture, "g", "orders").every(4, 3).pop(1, 1_000).getFirst());
    fixture.broker.topics().changes().update(TopicConfig.of("orders", 1), 9);
    fixture.restart();

    change(RESEND, 0);

    assertThat(PopFixture.bodies(member.pop(9, 1_000))).containsExactly("a");
  }

  @Test
  void clientsCannotSendToTheTopicOfResentLetters() {
    fail("a");
    change(RESEND, 0);
    for (String topic : List.of(RESENT.topic(), "%RETRY%g+parked")) {
      assertThatThrownBy(() -> fixture.send(topic, "forged")).hasMessageContaining("only resent");
    }
  }

  @Test
  void aCompactedTopicIsNeverChangedAndSupersededValuesNeedConsent() {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("orders", 1, 1, 6, 0, false, Map.of("cleanup.policy", "COMPACTION")));
    fail("deleted", "replaced", "current");
    fixture.send(Requests.to("orders").queue(0).property("KEYS", "replaced").body("new"));
    BrokerFixture.get(
        fixture.storage.write(WriteBatch.of(new Mutation.Trim(new QueueId("orders", 0), 1))));

    assertThat(change(RESEND, 0, 1, 2)).isEqualTo(new Effect(1, 0, 2, 0, 0));
    assertThat(change(new ResendToGroup(true), 1, 2)).isEqualTo(new Effect(1, 1, 0, 0, 0));
    assertThatThrownBy(() -> change(new Move("orders"), 0)).hasMessageContaining("compacted");

    assertThat(PopFixture.bodies(member.pop(9, 1_000))).containsExactly("current", "replaced");
    assertThat(fixture.bodies("orders", 0)).containsExactly("replaced", "current", "new");
  }

  @Test
  void aPreviewChangesNothing() {
    fail("a");
    for (Operation operation : List.of(RESEND, new Move("parked"), new Purge())) {
      assertThat(
              BrokerAdmin.of(fixture.broker)
                  .deadLetters()
                  .change(new DeadLetterChange(order(0, 7), operation, true)))
          .isEqualTo(new Effect(1, 0, 0, 0, 1));
    }
    assertThat(desk().open(LETTERS, 0, 1).count()).isEqualTo(1);
    assertThat(fixture.broker.topics().configured(RESENT.topic())).isEmpty();
    assertThat(fixture.bodies("parked", 0)).isEmpty();
  }

  @Test
  void aLetterIsMovedOnceAndWithoutItsDelayAndFailureHistory() {
    fail("stays");
    fixture.send(Requests.to("orders").key("ID").property("TIMER_DELAY_SEC", "1").body("moves"));
    fixture.pass(Duration.ofSeconds(1));
    member.pop(9, 1_000).forEach(this::giveUp);

    assertThat(change(new Move("parked"), 1).count()).isEqualTo(1);
    fixture.restart();
    assertThat(change(new Move("parked"), 1)).isEqualTo(new Effect(0, 0, 0, 0, 1));
    assertThat(change(RESEND, 1)).isEqualTo(new Effect(0, 0, 0, 0, 1));

    assertThat(fixture.bodies("parked", 0)).containsExactly("moves");
    Message moved = fixture.messages("parked", 0).getFirst();
    assertThat(moved.uniqueKey()).contains("ID");
    assertThat(moved.propertiesText()).doesNotContain("DLQ_", "EMQ_", "RETRY", "TIMER");
  }

  @Test
  void purgedLettersAreMarkedUntilTheOlderOnesAreGone() {
    fail("a", "b", "c");
    change(RESEND, 1);
    change(new Purge(), 1);
    assertThat(desk().removed(LETTERS)).containsExactly(1L);
    assertThat(desk().open(LETTERS, 0, 3).count()).isEqualTo(2);
    assertThat(removalRows()).containsExactly("g@0@0000000000000001=");

    change(new Purge(), 0);
    assertThat(fixture.broker.offsets().bounds(LETTERS)).isEqualTo(new QueueBounds(2, 3));
    assertThat(desk().removed(LETTERS)).isEmpty();
    fixture.pass(Duration.ofHours(1));
    assertThat(removalRows()).isEmpty();
  }

  @Test
  void aPurgedLettersMessageStaysDeadLetteredForAsLongAsItExists() {
    fixture.send(Requests.to("orders").queue(0).key("ID").body("a"));
    giveUp(member.pop(1, 1_000).getFirst());
    long deadMs = fixture.time.nowMs();
    change(new Purge(), 0);
    fixture.restart();
    fixture.pass(Duration.ofHours(1));

    assertThat(stateOfFirst()).isEqualTo(MessageDesk.State.DEAD);
    TableRow row = TableScan.all(fixture.storage.tables(), "dead-letter-history").getFirst();
    assertThat(row.key().asUtf8())
        .isEqualTo("orders@" + deadMs / 86_400_000 + "@232152580a5b38667593ff2077f087ae");
    assertThat(HexFormat.of().formatHex(row.value().toArray()))
        .isEqualTo("01%016x02000002670000", deadMs);

    Bytes withoutOptionalFields =
        Bytes.wrap(HexFormat.of().parseHex("01%016x0200".formatted(deadMs)));
    StoreWrites.atomic(
        fixture.storage, new Mutation.Put("dead-letter-history", row.key(), withoutOptionalFields));
    assertThat(stateOfFirst()).isEqualTo(MessageDesk.State.DEAD);

    fixture.broker.topics().delete("orders");
    fixture.pass(Duration.ofHours(1));
    assertThat(TableScan.all(fixture.storage.tables(), "dead-letter-history")).isEmpty();
  }

  @Test
  void anExpiredLettersMessageStaysDeadLetteredUnlessTheLetterWasResent() {
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("orders", 4, 4, 6, 0, false, Map.of("reserve.time", "9000")));
    fail("expires", "resent");
    change(RESEND, 1);
    member.ackAll(member.pop(9, 1_000));
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig(LETTERS.topic(), 1, 1, 6, 0, false, Map.of("reserve.time", "1")));
    fixture.pass(Duration.ofMinutes(62));

    assertThat(fixture.broker.offsets().bounds(LETTERS).size()).isZero();
    assertThat(fixture.broker.offsets().look(new QueueId("orders", 0), 0, 9))
        .map(it -> fixture.broker.operations().messageAdmin().courses(it).getFirst().state())
        .containsExactly(MessageDesk.State.DEAD, MessageDesk.State.CONSUMED);
  }

  @Test
  void aRecreatedGroupInheritsNoRemovedLetters() {
    fail("a");
    change(new Purge(), 0);
    fixture.broker.operations().groups().delete("g", true);
    member.ackAll(member.pop(9, 1_000));

    assertThat(stateOfFirst()).isEqualTo(MessageDesk.State.CONSUMED);
  }

  @Test
  void unacknowledgedResentLettersFollowAGroupThatChangesToPulling() {
    fail("leased", "acknowledged", "waiting");
    change(RESEND, 0, 1, 2);
    member.ackAll(member.pop(2, 1_000).subList(1, 2));
    pullAndWait("%RETRY%g");
    assertThat(fixture.bodies("%RETRY%g", 0)).isEmpty();

    pullAndWait("orders", "%RETRY%g");
    assertThat(member.pop(9, 1_000)).isEmpty();
    fixture.restart();
    pullAndWait("orders", "%RETRY%g");

    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("leased", "waiting");
    assertThat(stateOfFirst()).isEqualTo(MessageDesk.State.RETRYING);
    assertThat(member.pop(9, 1_000)).isEmpty();
  }

  @Test
  void aMoveOfSeveralPagesUsesTheLeasesFromItsStart() {
    fail(IntStream.range(0, 300).mapToObj(it -> "m" + it).toArray(String[]::new));
    change(RESEND, LongStream.range(0, 300).toArray());
    List<Got> leased =
        IntStream.range(0, 300).mapToObj(_ -> member.pop(1, 1_000).getFirst()).toList();
    member.ackAll(leased.subList(1, 299));

    pullAndWait("orders", "%RETRY%g");

    assertThat(fixture.bodies("%RETRY%g", 0)).containsExactly("m0", "m299");
  }

  private void pullAndWait(String... topics) {
    for (String topic : topics) {
      BrokerFixture.get(
              fixture.pull(
                  BrokerFixture.pull(
                      new FakeConnection("c"), new QueueId(topic, 0), 0, 0, "*", "g")))
          .close();
    }
    fixture.pass(Duration.ofSeconds(30));
  }

  @Test
  void theLargestRequestIsSplitIntoBatches() {
    String[] bodies =
        IntStream.range(0, DeadLetterDesk.MAX_LETTERS)
            .mapToObj(it -> "m" + it)
            .toArray(String[]::new);
    fail(bodies);

    change(new Move("parked"), LongStream.range(0, bodies.length).toArray());

    assertThat(fixture.bodies("parked", 0)).containsExactly(bodies);
    assertThat(fixture.broker.offsets().bounds(LETTERS).size()).isZero();
  }

  private List<String> removalRows() {
    return TableScan.all(fixture.storage.tables(), "dead-letter-removals").stream()
        .map(row -> row.key().asUtf8() + "=" + row.value().asUtf8())
        .toList();
  }

  private MessageDesk.State stateOfFirst() {
    return fixture
        .broker
        .operations()
        .messageAdmin()
        .courses(fixture.messages("orders", 0).getFirst())
        .getFirst()
        .state();
  }

  private void fail(String... bodies) {
    for (String body : bodies) {
      fixture.send(Requests.to("orders").queue(0).property("KEYS", body).body(body));
      giveUp(member.pop(1, 1_000).getFirst());
    }
  }

  private void giveUp(Got got) {
    assertThat(BrokerFixture.get(member.door().leases().giveUp("g", got.delivery())))
        .isEqualTo(Delivery.Outcome.DONE);
  }

  private Effect change(Operation operation, long... offsets) {
    return BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(new DeadLetterChange(order(offsets), operation, false));
  }

  private static Order order(long... offsets) {
    return new Order(
        "g", LongStream.of(offsets).mapToObj(it -> new Letter(0, it)).toList(), false, "ann", "");
  }

  private DeadLetterDesk desk() {
    return fixture.broker.operations().messageAdmin().deadLetters();
  }
}
