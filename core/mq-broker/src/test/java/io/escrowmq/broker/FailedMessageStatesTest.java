package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.PopFixture.Got;
import io.escrowmq.broker.admin.BrokerAdmin;
import io.escrowmq.broker.letters.DeadLetterChange;
import io.escrowmq.broker.messages.OriginalReference;
import io.escrowmq.broker.operating.GroupAdmin;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.OriginalPlace;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Letter;
import io.escrowmq.spi.protocol.letters.DeadLetterDesk.Order;
import io.escrowmq.spi.protocol.letters.MessageDesk;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A retry, a dead letter and a resend are states of one message. */
final class FailedMessageStatesTest {
  private static final QueueId ORDERS = new QueueId("orders", 0);
  private static final QueueId LETTERS = new QueueId("%DLQ%g", 0);
  private static final QueueId RETRIES = new QueueId("%RETRY%g", 0);

  @AutoClose private final BrokerFixture fixture = BrokerFixture.withDefaults();
  private final PopFixture member = new PopFixture(fixture, "g", "orders");

  @BeforeEach
  void create() {
    fixture.topic("orders", 4);
    groups().ensureExists("g");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMessageThatFailedTwiceIsResentOnce(boolean named) {
    deadLetter("a", "b");
    resend(0, 1);
    member.pop(9, 1_000).forEach(this::giveUp);
    fixture.restart();

    assertThat(resend(true, named, 0, 1, 2, 3)).isEqualTo(2);

    assertThat(popAll()).containsExactly("a", "b");
    assertThat(openLetters()).isZero();
  }

  @Test
  void aDuplicateDeliveryLeavesOneOpenLetter() {
    deadLetter("a");
    fixture.restart();
    sendBack(first(), -1);

    assertThat(openLetters()).isEqualTo(1);
    assertThat(resend(0, 1)).isEqualTo(1);
    assertThat(openLetters()).isZero();
  }

  @Test
  void aLetterWhoseDuplicateWasPurgedByAnEarlierReleaseStaysOpen() {
    deadLetter("a");
    sendBack(first(), -1);
    StoreWrites.atomic(
        fixture.storage,
        new Mutation.Put("dead-letter-removals", Bytes.utf8("g@0@0000000000000001"), Bytes.EMPTY));
    fixture.restart();

    assertThat(openLetters()).isEqualTo(1);
    assertThat(resend(0)).isEqualTo(1);
  }

  @Test
  void twoMessagesWithOneIdAndBodyKeepTheirLetters() {
    deadLetter("a", "a");

    assertThat(resend(0, 1)).isEqualTo(2);
  }

  @Test
  void aReplayClosesTheLettersOfItsMessages() {
    deadLetter("before", "consumed", "fails");

    reset(1);
    List<Got> replayed = member.pop(9, 1_000);
    member.ackAll(replayed.subList(0, 1));
    giveUp(replayed.get(1));

    assertThat(openLetters()).isEqualTo(2);
    assertThat(state(1)).isEqualTo(MessageDesk.State.CONSUMED);
    assertThat(state(2)).isEqualTo(MessageDesk.State.DEAD);
    resend(0, 1, 2, 3);
    assertThat(popAll()).containsExactly("before", "fails");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aResetEndsTheRetriesOfItsQueue(boolean due) {
    retry(ORDERS, "skipped");
    retry(new QueueId("orders", 1), "other");
    retry(ORDERS, "replayed");
    fixture.pass(Duration.ofSeconds(due ? 1 : 0));

    assertThat(reset(1)).isEqualTo(new GroupAdmin.ResetEffect(ORDERS, 2, 1, 0, 1, 0));
    fixture.restart();
    fixture.pass(Duration.ofSeconds(1));

    assertThat(groups().status("g").lag()).isEqualTo(2);
    assertThat(pullRetries()).containsExactly("other");
    assertThat(state(0)).isEqualTo(MessageDesk.State.SKIPPED);
    reset(0);
    assertThat(state(0)).isEqualTo(MessageDesk.State.WAITING);
  }

  @Test
  void aReplayThatIsTakenBackReopensTheLettersThatItHasNotFinished() {
    deadLetter("consumed", "fails", "leased", "waiting");
    reset(0);
    List<Got> replayed = member.pop(3, 1_000);
    member.ackAll(replayed.subList(0, 1));
    giveUp(replayed.get(1));

    reset(4);
    assertThat(openLetters()).isEqualTo(3);
    reset(0);
    reset(4);
    fixture.restart();

    assertThat(openLetters()).isEqualTo(3);
    resend(0, 1, 2, 3, 4);
    assertThat(popAll()).containsExactlyInAnyOrder("fails", "leased", "waiting");
  }

  @Test
  void twoMessagesWithOneIdHaveTheirOwnStates() {
    deadLetter("a", "a");
    resend(1);

    assertThat(popAll()).containsExactly("a");
    assertThat(List.of(state(0), state(1)))
        .containsExactly(MessageDesk.State.DEAD, MessageDesk.State.CONSUMED);
  }

  @Test
  void aLetterStaysOpenWhenAnotherBodyWithItsIdIsConsumed() {
    deadLetter("a");
    fixture.pass(Duration.ofSeconds(1));
    fixture.send(Requests.to("orders").queue(0).key("a").body("other"));

    assertThat(popAll()).containsExactly("other");
    assertThat(openLetters()).isEqualTo(1);
  }

  @Test
  void aLetterStaysOpenWhenItsCopyInTheTopicIsSkipped() {
    deadLetter("a");
    fixture.pass(Duration.ofSeconds(1));
    fixture.send(Requests.to("orders").queue(0).key("a").body("a"));

    reset(2);

    assertThat(openLetters()).isEqualTo(1);
  }

  @Test
  void aSkippedMessageStaysConsumedWhenItsResendAndItsLetterExpire() {
    fixture.send(Requests.to("orders").queue(0).key("a").body("a"));
    member.pop(1, 1_000);
    assertThat(groups().skip("g", ORDERS, 0, false)).isTrue();
    resend(0);
    assertThat(state(0)).isEqualTo(MessageDesk.State.RETRYING);
    assertThat(popAll()).containsExactly("a");

    for (QueueId copies : List.of(new QueueId("%RETRY%g+orders", 0), LETTERS)) {
      StoreWrites.atomic(fixture.storage, new Mutation.Trim(copies, 1));
      assertThat(state(0)).isEqualTo(MessageDesk.State.CONSUMED);
    }
  }

  @Test
  void aClosedLetterDoesNotWaitAfterItsOriginalHasExpired() {
    deadLetter("a");
    reset(0);
    assertThat(popAll()).containsExactly("a");
    MessageDesk messages = fixture.broker.operations().messageAdmin();
    Message letter = member.deadLetters().getFirst();
    assertThat(messages.courses(letter).getFirst().state()).isEqualTo(MessageDesk.State.CONSUMED);

    StoreWrites.atomic(fixture.storage, new Mutation.Trim(ORDERS, 1));

    assertThat(messages.courses(letter).getFirst().state()).isEqualTo(MessageDesk.State.PASSED);
  }

  @Test
  void aResendThatFailsWithinItsMillisecondIsDead() {
    deadLetter("a");
    resend(0);
    giveUp(member.pop(1, 1_000).getFirst());

    assertThat(state(0)).isEqualTo(MessageDesk.State.DEAD);
  }

  @Test
  void aFailedResendThatOutlivesItsOriginalAndItsLetterIsNotConsumed() {
    deadLetter("a");
    resend(0);
    giveUp(member.pop(1, 1_000).getFirst());

    StoreWrites.atomic(
        fixture.storage, new Mutation.Trim(ORDERS, 1), new Mutation.Trim(LETTERS, 2));

    Message resent = fixture.messages("%RETRY%g+orders", 0).getFirst();
    assertThat(fixture.broker.operations().messageAdmin().courses(resent).getFirst().state())
        .isEqualTo(MessageDesk.State.PASSED);
  }

  @Test
  void aReplayDecidesTheStateOfAResendThatHadFollowedItsGroupToPulling() {
    deadLetter("a");
    fixture.pass(Duration.ofMinutes(2));
    resend(0);
    BrokerFixture.get(
            fixture.pull(BrokerFixture.pull(new FakeConnection("c"), ORDERS, 1, 0, "*", "g")))
        .close();
    assertThat(pullRetries()).isEmpty();
    fixture.pass(Duration.ofMinutes(2));
    assertThat(fixture.messages(RETRIES)).hasSize(1);

    reset(0);

    assertThat(popAll()).containsExactly("a");
    assertThat(state(0)).isEqualTo(MessageDesk.State.CONSUMED);
  }

  @Test
  void aPreviewCountsTheRetryOfACompactedMessageAheadOfTheGroup() {
    configure("cleanup.policy", "COMPACTION");
    fixture.send(Requests.to("orders").queue(0).property("KEYS", "a").body("old"));
    sendBack(first(), 1);
    fixture.send(Requests.to("orders").queue(0).property("KEYS", "a").body("new"));
    fixture.pass(Duration.ofMinutes(15));
    assertThat(fixture.bodies("orders", 0)).containsExactly("new");

    assertThat(reset(2).skipped()).isEqualTo(2);
  }

  @Test
  void aResetEndsLeasedAndWaitingResends() {
    deadLetter("leased", "waiting");
    resend(0, 1);
    member.pop(1, 1_000);

    assertThat(reset(2).skipped()).isEqualTo(2);

    assertThat(groups().status("g").lag()).isZero();
    fixture.pass(Duration.ofSeconds(2));
    assertThat(popAll()).isEmpty();
  }

  @Test
  void aReplayKeepsARetryWhoseOriginalIsGone() {
    retry(ORDERS, "a");
    StoreWrites.atomic(fixture.storage, new Mutation.Trim(ORDERS, 1));

    assertThat(reset(1).skipped()).isZero();
    fixture.pass(Duration.ofSeconds(1));

    assertThat(pullRetries()).containsExactly("a");
  }

  @Test
  void theRowsOfACancelledRetryExpireWithTheirMessages() {
    retry(ORDERS, "a");
    fixture.pass(Duration.ofSeconds(1));
    reset(1);

    List<TableRow> rows = TableScan.all(fixture.storage.tables(), "cancelled-retries");
    assertThat(rows)
        .map(it -> it.key().asUtf8())
        .containsExactly("c@g@%RETRY%g@0@0000000000000000", "o@g@orders@0@0000000000000000");
    assertThat(HexFormat.of().formatHex(rows.getLast().value().toArray()))
        .startsWith("0100%016x".formatted(fixture.time.nowMs()));

    StoreWrites.atomic(
        fixture.storage, new Mutation.Trim(ORDERS, 1), new Mutation.Trim(RETRIES, 1));
    fixture.pass(Duration.ofHours(1));
    assertThat(TableScan.all(fixture.storage.tables(), "cancelled-retries")).isEmpty();
  }

  @Test
  void aCopyWithoutAReferenceFindsItsOriginalById() {
    deadLetter("a");
    Message letter = member.deadLetters().getFirst();
    Message old =
        letter.toBuilder()
            .propertiesText(
                MessageProperties.remove(letter.propertiesText(), OriginalPlace.PROPERTY))
            .build();

    assertThat(OriginalReference.in(letter)).contains(OriginalReference.to(first()));
    assertThat(OriginalReference.find(fixture.storage, old))
        .contains(OriginalReference.to(first()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aResendIsNotDeliveredAfterANewerValue(boolean failsAgain) {
    configure("cleanup.policy", "COMPACTION");
    deadLetter("a");
    resend(0);
    if (failsAgain) {
      member.pop(1, 1_000);
    }

    fixture.send(Requests.to("orders").queue(0).property("KEYS", "a").body("newer"));
    fixture.pass(Duration.ofSeconds(2));

    assertThat(popAll()).containsExactly("newer");
    assertThat(state(0)).isEqualTo(MessageDesk.State.SUPERSEDED);
  }

  @Test
  void aForcedResendAfterASupersededOneIsShownAsConsumed() {
    configure("cleanup.policy", "COMPACTION");
    deadLetter("a");
    resend(0);
    fixture.send(Requests.to("orders").queue(0).property("KEYS", "a").body("newer"));
    Order again = new Order("g", List.of(new Letter(0, 0)), true, "ann", "");
    BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(new DeadLetterChange(again, new DeadLetterChange.ResendToGroup(true), false));

    assertThat(popAll()).containsExactlyInAnyOrder("a", "newer");
    assertThat(state(0)).isEqualTo(MessageDesk.State.CONSUMED);
  }

  @Test
  void aResendKeepsItsPriority() {
    configure("message.type", "PRIORITY");
    for (int priority : List.of(0, 2)) {
      sendWithPriority(priority);
      giveUp(member.pop(1, 1_000).getFirst());
    }
    resend(0, 1);
    sendWithPriority(1);
    sendWithPriority(3);
    fixture.restart();

    assertThat(popAll()).containsExactly("3", "2", "1", "0");
    assertThat(groups().status("g").lag()).isZero();
  }

  @Test
  void retriesFollowAGroupThatChangesToPop() {
    fixture.topic("pulled", 1);
    retry(new QueueId("pulled", 0), "stays");
    fixture.pass(Duration.ofSeconds(1));
    retry(ORDERS, "follows");

    assertThat(popAll()).isEmpty();
    fixture.pass(Duration.ofSeconds(30));
    fixture.restart();

    assertThat(popAll()).containsExactly("follows");
    fixture.pass(Duration.ofSeconds(30));
    assertThat(popAll()).isEmpty();
    assertThat(pullRetries()).containsExactly("stays");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRetryKeepsItsCountOfAttemptsAfterAChangeToPop(boolean reportsFailures) {
    retry(ORDERS, "a");
    assertThat(popAll()).isEmpty();
    fixture.pass(Duration.ofSeconds(30));

    for (int failures = 1; failures <= 16; failures++) {
      Got got = member.pop(1, 1_000).getFirst();
      assertThat(got.reconsumeTimes()).isEqualTo(failures);
      if (reportsFailures) {
        BrokerFixture.get(
            member.door().reportFailure("g", got.delivery(), 1_000, ConsumerFailure.UNKNOWN));
        assertThat(member.deadLetters()).hasSize(failures == 16 ? 1 : 0);
      }
      fixture.pass(Duration.ofSeconds(2));
    }

    assertThat(popAll()).isEmpty();
    assertThat(member.deadLetters()).hasSize(1);
  }

  @Test
  void aRetryWhoseOriginalIsGoneFollowsToPop() {
    retry(ORDERS, "a");
    StoreWrites.atomic(fixture.storage, new Mutation.Trim(ORDERS, 1));
    assertThat(popAll()).isEmpty();

    fixture.pass(Duration.ofSeconds(30));

    assertThat(popAll()).containsExactly("a");
    assertThat(groups().status("g").lag()).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLetterThatTheFilterOfItsReplayExcludesIsOpenAgain(boolean restarts) {
    deadLetter("excluded", "consumed");
    fixture.pass(Duration.ofMinutes(2)); // until the former filter no longer counts
    reset(0);
    if (restarts) {
      fixture.restart();
    }

    member.wanting("SQL92", "KEYS = 'consumed'");
    assertThat(popAll()).containsExactly("consumed");
    fixture.pass(Duration.ofSeconds(30));

    assertThat(openLetters()).isEqualTo(1);
    assertThat(state(0)).isEqualTo(MessageDesk.State.DEAD);
    resend(0, 1);
    assertThat(popAll()).containsExactly("excluded");
  }

  @Test
  void aLetterWhoseReplayAToolCommitsPastIsOpenAgain() {
    deadLetter("a");
    reset(0);

    fixture.broker.offsets().commit("g", ORDERS, 1);
    fixture.pass(Duration.ofSeconds(30));

    assertThat(openLetters()).isEqualTo(1);
  }

  @Test
  void aLetterIsOpenAgainAfterACrashInTheResetThatSkipsItsReplay() {
    deadLetter("a");
    reset(0);
    fixture.storage.meanwhile(
        () -> fixture.storage.failWith(StorageException.fatal("stopped", "Restart.")));
    assertThatThrownBy(() -> reset(1)).hasMessageContaining("stopped");
    fixture.storage.meanwhile(() -> {});
    fixture.storage.failWith(null);

    fixture.restart();
    fixture.pass(Duration.ofSeconds(30));

    assertThat(popAll()).isEmpty();
    assertThat(openLetters()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplayDecidesTheStateOfAMessageWhoseLetterWasRemoved(boolean moved) {
    fixture.topic("parked", 1);
    DeadLetterChange.Operation removal =
        moved ? new DeadLetterChange.Move("parked") : new DeadLetterChange.Purge();
    deadLetter("before", "truncated", "open", "stored", "fails");
    remove(removal, 0, 1, 3, 4);
    reset(1);
    assertThat(state(3)).isEqualTo(MessageDesk.State.WAITING);

    List<Got> replayed = member.pop(9, 1_000);
    member.ackAll(replayed.subList(0, 3));
    giveUp(replayed.getLast());
    assertThat(state(4)).isEqualTo(MessageDesk.State.DEAD);
    remove(removal, 5);

    assertThat(List.of(state(1), state(2), state(3))).containsOnly(MessageDesk.State.CONSUMED);
    assertThat(List.of(state(0), state(4))).containsOnly(MessageDesk.State.DEAD);
  }

  @Test
  void aResendIsSupersededInATopicThatIsCompactedLater() {
    fixture.topic("orders", 1);
    deadLetter("a", "b");
    fixture.send(Requests.to("orders").queue(0).property("KEYS", "a").body("newer"));
    resend(0, 1);

    configure("cleanup.policy", "COMPACTION");

    assertThat(popAll()).containsExactly("b", "newer");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, -1})
  void aFailureAfterTheSkipOfItsMessageMakesNoCopy(int level) {
    fixture.send(Requests.to("orders").queue(0).key("a").body("a"));
    assertThat(groups().skip("g", ORDERS, 0, false)).isTrue();

    sendBack(first(), level);
    fixture.pass(Duration.ofSeconds(1));

    assertThat(pullRetries()).isEmpty();
    assertThat(member.deadLetters()).hasSize(1);
  }

  @Test
  void aForwardedRetryLosesItsReference() {
    fixture.send(
        Requests.to("orders")
            .queue(0)
            .property(OriginalPlace.PROPERTY, "0 1 7 0")
            .property(OriginalReference.NEWEST_BEFORE, "8")
            .body("a"));

    assertThat(first().propertiesText()).doesNotContain("EMQ_");
  }

  @Test
  void aResendHasNoNewApplicationProperties() {
    configure("cleanup.policy", "COMPACTION");
    deadLetter("a");
    resend(0);

    String text = fixture.messages("%RETRY%g+orders", 0).getFirst().propertiesText();

    assertThat(MessageProperties.parse(text).keySet())
        .contains(OriginalPlace.PROPERTY, OriginalReference.NEWEST_BEFORE)
        .allMatch(PropertyNames::isSystem);
  }

  private void configure(String attribute, String value) {
    int queues = value.equals("COMPACTION") ? 1 : 4;
    fixture
        .broker
        .topics()
        .createOrUpdate(
            new TopicConfig("orders", queues, queues, 6, 0, false, Map.of(attribute, value)));
  }

  private void sendWithPriority(int priority) {
    String text = Integer.toString(priority);
    fixture.send(Requests.to("orders").property(PropertyNames.PRIORITY, text).body(text));
  }

  private void deadLetter(String... bodies) {
    for (String body : bodies) {
      fixture.send(Requests.to("orders").queue(0).key(body).property("KEYS", body).body(body));
      giveUp(member.pop(1, 1_000).getFirst());
    }
  }

  private void giveUp(Got got) {
    BrokerFixture.get(member.door().leases().giveUp("g", got.delivery()));
  }

  private void retry(QueueId queue, String id) {
    fixture.send(Requests.to(queue.topic()).queue(queue.queue()).key(id).body(id));
    Message message = fixture.messages(queue.topic(), queue.queue()).getLast();
    sendBack(message, 1);
    fixture.broker.offsets().commit("g", queue, message.queueOffset() + 1);
  }

  private void sendBack(Message message, int level) {
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .sendBack(
                new SendBackRequest("g", message.position(), "", level, OptionalInt.empty())));
  }

  private List<String> popAll() {
    List<String> bodies = new ArrayList<>();
    for (List<Got> got = member.pop(9, 1_000); !got.isEmpty(); got = member.pop(9, 1_000)) {
      bodies.addAll(PopFixture.bodies(got));
      member.ackAll(got);
    }
    return bodies;
  }

  private List<String> pullRetries() {
    try (PullAnswer answer =
        BrokerFixture.get(
            fixture.pull(BrokerFixture.pull(new FakeConnection("c"), RETRIES, 0, 0, "*", "g")))) {
      return answer.messages().stream().map(it -> it.uniqueKey().orElseThrow()).toList();
    }
  }

  /** Resets the first queue, and returns the preview. */
  private GroupAdmin.ResetEffect reset(long offset) {
    GroupAdmin.ResetEffect effect = groups().previewReset("g", Map.of(ORDERS, offset)).getFirst();
    fixture.broker.operations().groups().progress().move("g", Map.of(ORDERS, offset));
    return effect;
  }

  private long resend(long... offsets) {
    return resend(false, false, offsets);
  }

  private long resend(boolean again, boolean named, long... offsets) {
    Order order =
        new Order(
            "g",
            LongStream.of(offsets).mapToObj(it -> new Letter(0, it)).toList(),
            again,
            "ann",
            "");
    return BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(
            new DeadLetterChange(
                order, new DeadLetterChange.ResendToGroup(false), false, named, false))
        .count();
  }

  private void remove(DeadLetterChange.Operation operation, long... offsets) {
    List<Letter> letters = LongStream.of(offsets).mapToObj(it -> new Letter(0, it)).toList();
    BrokerAdmin.of(fixture.broker)
        .deadLetters()
        .change(new DeadLetterChange(new Order("g", letters, false, "ann", ""), operation, false));
  }

  private long openLetters() {
    QueueBounds bounds = fixture.broker.offsets().bounds(LETTERS);
    return fixture
        .broker
        .operations()
        .messageAdmin()
        .deadLetters()
        .open(LETTERS, bounds.min(), bounds.max())
        .count();
  }

  private MessageDesk.State state(int offset) {
    return fixture
        .broker
        .operations()
        .messageAdmin()
        .courses(fixture.messages("orders", 0).get(offset))
        .getFirst()
        .state();
  }

  private Message first() {
    return fixture.messages("orders", 0).getFirst();
  }

  private GroupAdmin groups() {
    return BrokerAdmin.of(fixture.broker).groups();
  }
}
