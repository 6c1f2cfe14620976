package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.get;
import static io.escrowmq.broker.PopFixture.bodies;
import static io.escrowmq.broker.ReaderFixture.GROUP;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.ProgressReport;
import io.escrowmq.spi.protocol.PullAnswer;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Consumers of one group with different filters. A message's body is its tag and a number. */
final class GroupFiltersTest {

  private static final String TOPIC = "orders";
  private static final QueueId QUEUE = new QueueId(TOPIC, 0);
  private static final long LEASE_MS = 10_000;

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @BeforeEach
  void createTopic() {
    fixture.topic(TOPIC, 1);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  @Test
  void aPullStopsAtAnotherMembersMessageAndItsNewOwnerGetsIt() {
    FakeConnection old = join("old", "red");
    FakeConnection updated = join("updated", "red || green");
    send("red1", "blue1", "green1", "red2");

    assertThat(pull(old, 0, "red")).isEqualTo("[red1] 2");
    assertThat(pull(old, 2, "red")).isEqualTo("[] 2");

    leave(old);
    assertThat(pull(updated, 2, "red || green")).isEqualTo("[green1, red2] 4");
  }

  @Test
  void aWaitingPullContinuesOnceTheWiderFilterHasNotReturned() {
    FakeConnection old = join("old", "red || green");
    FakeConnection updated = join("updated", "red");
    send("green1", "red1");
    leave(old);
    fixture.pass(Duration.ofSeconds(40));

    var waiting =
        fixture.pull(BrokerFixture.pull(updated, QUEUE, 0, 20_000, "red")).toCompletableFuture();
    assertThat(waiting).isNotDone();

    fixture.pass(Duration.ofSeconds(15));
    assertThat(BrokerFixture.bodies(get(waiting))).containsExactly("red1");
  }

  /** A close event that overtakes its connection's heartbeat finds no filter to release. */
  @Test
  void theFilterOfAClosedConnectionEndsWithoutItsCloseEvent() {
    FakeConnection old = join("old", "red || green");
    FakeConnection updated = join("updated", "red");
    send("green1", "red1");

    old.close();
    fixture.pass(Duration.ofSeconds(70));

    assertThat(pull(updated, 0, "red")).isEqualTo("[red1] 2");
  }

  @Test
  void aGroupsOnlyFilterIsReplacedAtOnce() {
    FakeConnection old = join("old", "green");
    assertThat(pull(old, 0, "green")).isEqualTo("[] 0");
    leave(old);
    send("green1", "red1", "blue1");

    FakeConnection updated = join("updated", "red");
    assertThat(pull(updated, 0, "red")).isEqualTo("[red1] 3");

    heartbeat(updated, Heartbeat.MessageModel.CLUSTERING, Subscription.TAG, "blue", 2);
    assertThat(pull(updated, 0, "blue")).isEqualTo("[blue1] 3");
  }

  @Test
  void broadcastingMembersDoNotWaitForEachOther() {
    FakeConnection red = new FakeConnection("red");
    heartbeat(red, Heartbeat.MessageModel.BROADCASTING, Subscription.TAG, "red", 1);
    heartbeat(
        new FakeConnection("green"),
        Heartbeat.MessageModel.BROADCASTING,
        Subscription.TAG,
        "green",
        1);
    send("green1", "red1");

    assertThat(pull(red, 0, "red")).isEqualTo("[red1] 2");
  }

  @Test
  void aPullBeforeItsHeartbeatDoesNotGetAnotherMembersFilter() {
    heartbeat(
        new FakeConnection("newer"),
        Heartbeat.MessageModel.CLUSTERING,
        Subscription.TAG,
        "green",
        9);
    send("green1");
    PullRequest request =
        new PullRequest(
            new FakeConnection("older"),
            "",
            GROUP,
            QUEUE,
            0,
            32,
            Integer.MAX_VALUE,
            OptionalLong.empty(),
            0,
            Optional.empty(),
            5);

    assertThat(BrokerFixture.codeOf(() -> get(fixture.pull(request))))
        .isEqualTo(ErrorCode.SUBSCRIPTION_NOT_FOUND);
  }

  @ParameterizedTest
  @CsvSource({"TAG,green", "SQL92,TAGS = 'green'"})
  void waitingPopsWakeEachOther(String type, String expression) {
    PopFixture red = popper("red");
    PopFixture green = new PopFixture(fixture, GROUP, TOPIC).wanting(type, expression);
    var forRed = red.wait(10, LEASE_MS, 20_000);
    var forGreen = green.wait(10, LEASE_MS, 20_000);

    send("green1");
    assertThat(bodies(get(forGreen))).containsExactly("green1");

    send("green2", "blue1", "red1");
    assertThat(forRed.toCompletableFuture()).isNotDone();
    assertThat(bodies(green.pop(10, LEASE_MS))).containsExactly("green2");
    assertThat(bodies(get(forRed))).containsExactly("red1");
  }

  @Test
  void aConsumerWithoutMembershipKeepsItsFilterWhileItsLeaseLasts() {
    send("green1", "green2", "red1");
    assertThat(popper("green").pop(1, 120_000)).hasSize(1);

    fixture.pass(Duration.ofSeconds(100));
    assertThat(popper("red").pop(10, LEASE_MS)).isEmpty();
    assertThat(get(popper("red").door().hasMessages(popper("red").request(1, LEASE_MS, 0))))
        .isFalse();
    assertThat(bodies(popper("green").pop(1, LEASE_MS))).containsExactly("green2");
  }

  @Test
  void aConsumerThatHasStoppedBlocksNothingForLong() {
    assertThat(popper("green").pop(1, LEASE_MS)).isEmpty();
    send("green1", "red1");
    assertThat(popper("red").pop(10, LEASE_MS)).isEmpty();

    fixture.pass(Duration.ofMinutes(1));

    assertThat(bodies(popper("red").pop(10, LEASE_MS))).containsExactly("red1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anExpiredLeaseGoesToAMemberThatWantsIt(boolean ordered) {
    PopFixture green = ordered ? popper("green").ordered("") : popper("green");
    PopFixture red = ordered ? popper("red").ordered("") : popper("red");
    send("green1");
    assertThat(green.pop(1, LEASE_MS)).hasSize(1);
    fixture.pass(Duration.ofMillis(LEASE_MS + 1));

    assertThat(red.pop(10, LEASE_MS)).isEmpty();
    assertThat(get(red.door().hasMessages(red.request(1, LEASE_MS, 0)))).isFalse();
    assertThat(bodies(green.pop(1, LEASE_MS))).containsExactly("green1");
  }

  @Test
  void aReturnedMessageHoldsBackItsKeyUntilNoMemberWantsIt() {
    ReaderFixture old = reader("old", "*");
    ReaderFixture updated = reader("updated", "red");
    send("green1", "red1");
    old.acquire();
    assertThat(old.pull()).containsExactly("green1", "red1");
    List<ProgressReport.Entry> returned = new ArrayList<>();
    for (long offset = 0; offset < 2; offset++) {
      returned.add(
          new ProgressReport.Entry(
              ProgressReport.Outcome.RETURNED, offset, "key", 0, ConsumerFailure.UNKNOWN));
    }
    old.send(old.report(ProgressReport.Step.RELEASE, old.position, returned));
    leave(old.connection);

    updated.acquire();
    assertThat(updated.pull()).isEmpty();

    fixture.pass(Duration.ofMinutes(1));
    assertThat(updated.receive(updated.request(1_000))).containsExactly("red1");
  }

  @Test
  void aRetryWaitsForAMemberThatWantsIt() {
    FakeConnection red = join("red", "red");
    FakeConnection green = join("green", "green");
    send("green1");
    long position = fixture.messages(QUEUE).getFirst().position();
    get(
        fixture
            .broker
            .sending()
            .sendBack(new SendBackRequest(GROUP, position, "", 1, OptionalInt.empty())));
    fixture.pass(Duration.ofSeconds(2));
    QueueId retries = new QueueId("%RETRY%" + GROUP, 0);

    assertThat(BrokerFixture.bodies(get(fixture.pull(BrokerFixture.pull(red, retries, 0, 0)))))
        .isEmpty();
    assertThat(BrokerFixture.bodies(get(fixture.pull(BrokerFixture.pull(green, retries, 0, 0)))))
        .containsExactly("green1");
  }

  @Test
  void differentFiltersSurviveARestartUntilTheirMembersCanReturn() {
    join("red", "red");
    join("green", "green");
    fixture.pass(Duration.ofSeconds(30));
    send("green1", "red1");

    fixture.restart();
    FakeConnection red = join("red", "red");
    assertThat(pull(red, 0, "red")).isEqualTo("[] 0");

    fixture.pass(Duration.ofSeconds(70));
    fixture.restart();
    assertThat(pull(join("red", "red"), 0, "red")).isEqualTo("[red1] 2");
  }

  @Test
  void theNumberOfFiltersIsBounded() {
    for (int i = 0; i < 64; i++) {
      assertThat(popper("tag" + i).pop(1, LEASE_MS)).isEmpty();
    }

    assertThat(BrokerFixture.codeOf(() -> popper("another").pop(1, LEASE_MS)))
        .isEqualTo(ErrorCode.FILTER_INVALID);
  }

  @Test
  void aPopMakesADeadLetterOfAnUnreadableNumber() {
    sendAmounts();
    PopFixture popper =
        new PopFixture(fixture, GROUP, TOPIC).wanting(Subscription.SQL92, "amount > 100");

    assertThat(bodies(popper.pop(10, LEASE_MS))).containsExactly("250.50", "3000000000");
    assertUnreadableLetter();
  }

  @Test
  void aRepeatedPullMakesOneDeadLetterOfAnUnreadableNumber() {
    FakeConnection member = new FakeConnection("member");
    heartbeat(member, Heartbeat.MessageModel.CLUSTERING, Subscription.SQL92, "amount > 100", 1);
    sendAmounts();

    for (int pulls = 0; pulls < 2; pulls++) {
      assertThat(pullBySubscription(member)).containsExactly("250.50", "3000000000");
    }
    assertUnreadableLetter();
  }

  @Test
  void aBroadcastingMemberReceivesAnUnreadableNumber() {
    FakeConnection member = new FakeConnection("member");
    heartbeat(member, Heartbeat.MessageModel.BROADCASTING, Subscription.SQL92, "amount > 100", 1);
    sendAmounts();

    assertThat(pullBySubscription(member)).containsExactly("1,000", "250.50", "3000000000");
    assertThat(fixture.bodies("%DLQ%" + GROUP, 0)).isEmpty();
  }

  private List<String> pullBySubscription(FakeConnection member) {
    PullRequest request =
        new PullRequest(
            member,
            "",
            GROUP,
            QUEUE,
            0,
            32,
            Integer.MAX_VALUE,
            OptionalLong.empty(),
            0,
            Optional.empty(),
            1);
    return BrokerFixture.bodies(get(fixture.pull(request)));
  }

  private void sendAmounts() {
    fixture.send(TOPIC, "no amount");
    for (String amount : List.of("1,000", "50", "250.50", "3000000000")) {
      fixture.send(Requests.to(TOPIC).body(amount).property("amount", amount));
    }
  }

  private void assertUnreadableLetter() {
    assertThat(fixture.bodies("%DLQ%" + GROUP, 0)).containsExactly("1,000");
    assertThat(DeathReason.of(fixture.messages("%DLQ%" + GROUP, 0).getFirst().propertiesText()))
        .contains(DeathReason.FILTER_FAILED);
  }

  private void send(String... bodies) {
    for (String body : bodies) {
      fixture.send(
          Requests.to(TOPIC)
              .body(body)
              .property("TAGS", body.substring(0, body.length() - 1))
              .property("__SHARDINGKEY", "key"));
    }
  }

  private PopFixture popper(String tags) {
    return new PopFixture(fixture, GROUP, TOPIC).wanting(Subscription.TAG, tags);
  }

  private ReaderFixture reader(String id, String tags) {
    ReaderFixture reader = new ReaderFixture(() -> fixture.broker.consuming(), QUEUE, id);
    reader.tags = tags;
    heartbeat(reader.connection, Heartbeat.MessageModel.CLUSTERING, Subscription.TAG, tags, 1);
    return reader;
  }

  /** Returns the bodies and the next offset. */
  private String pull(FakeConnection member, long offset, String tags) {
    PullAnswer answer = get(fixture.pull(BrokerFixture.pull(member, QUEUE, offset, 0, tags)));
    return BrokerFixture.bodies(answer) + " " + answer.nextOffset();
  }

  private FakeConnection join(String id, String tags) {
    FakeConnection connection = new FakeConnection(id);
    heartbeat(connection, Heartbeat.MessageModel.CLUSTERING, Subscription.TAG, tags, 1);
    return connection;
  }

  private void leave(FakeConnection member) {
    fixture.broker.groups().connectionClosed(member);
  }

  private void heartbeat(
      FakeConnection connection,
      Heartbeat.MessageModel model,
      String type,
      String expression,
      long version) {
    Heartbeat.Consumer consumer =
        new Heartbeat.Consumer(
            GROUP,
            Heartbeat.ConsumeType.PASSIVELY,
            model,
            Heartbeat.ConsumeFrom.FIRST_OFFSET,
            Set.of(new Subscription(TOPIC, type, expression, version)));
    fixture
        .broker
        .groups()
        .heartbeat(connection, new Heartbeat(connection.id(), Set.of(), List.of(consumer)));
  }
}
