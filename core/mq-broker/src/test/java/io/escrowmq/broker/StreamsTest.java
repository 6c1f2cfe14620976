package io.escrowmq.broker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.SendBackRequest;
import io.escrowmq.spi.protocol.StreamServices;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.streams.StreamDesk;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.Plan;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StateSize;
import io.escrowmq.stream.coordinator.StreamLimits;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The requests of stream applications, as an instance makes them; also one that misbehaves. */
final class StreamsTest {
  private static final String ID = "0123abcd";
  private static final TaskName SOURCE = new TaskName("in", 0);
  private static final TaskName PARTITION = TaskName.partition(0);
  private static final Plan PLAN = plan("in", "out");

  private BrokerFixture fixture =
      BrokerFixture.start(
          BrokerSettings.DEFAULT.withStreams(
              new StreamLimits(1_000, 100, 2, StreamLimits.DEFAULT.senderWait())));
  private final FakeConnection connection = new FakeConnection("one");

  private static Plan plan(String input, String output) {
    return new Plan(
        List.of(input), List.of(output), List.of(new Plan.Step("by-key", "keys", true)), "", "");
  }

  @BeforeEach
  void define() {
    fixture.topic("in", 1);
    open("app", PLAN);
  }

  @AfterEach
  void close() {
    fixture.close();
  }

  private StreamServices streams() {
    return fixture.broker.streams();
  }

  private StreamDesk desk() {
    return fixture.broker.operations().streamAdmin();
  }

  private void open(String application, Plan plan) {
    streams()
        .open(
            new Open(
                application,
                Optional.of(
                    new Open.Definition(new Layout(ID, List.of("escrowmq"), 2, true), plan))));
  }

  private Map<TaskName, TaskRow> take(
      String application, FakeConnection member, Collection<TaskRow> held) {
    Take request =
        new Take(
            application,
            ID,
            PLAN.version(),
            member.id(),
            Take.Wish.SHARE,
            10_000,
            held.stream().map(Take.Held::of).toList());
    return streams().take(request, member).tasks().stream()
        .collect(Collectors.toMap(TaskRow::name, it -> it));
  }

  private TaskRow taken(String application, TaskName task) {
    return take(application, connection, List.of()).get(task);
  }

  private static TaskRow next(TaskRow row) {
    return new TaskRow(
        row.name(),
        row.epoch(),
        row.commit() + 1,
        row.progress(),
        row.counts(),
        row.size(),
        row.stop(),
        row.skip());
  }

  private static Commit commit(
      String application, TaskRow row, List<Commit.Change> changes, Commit.Output... outputs) {
    return new Commit(
        application, ID, List.of(new Commit.Task(next(row), changes)), List.of(outputs), List.of());
  }

  private Commit.Verdict send(Commit commit) {
    return streams().commit(commit, connection);
  }

  private static Commit.Output result(String topic, String key, String text) {
    return new Commit.Output(topic, false, 0, key, 1_234, text.getBytes(UTF_8));
  }

  private static byte[] key(int number) {
    return new byte[] {0, (byte) (number >> 8), (byte) number};
  }

  private static List<Commit.Change> rows(int from, int to, int bytes, int before) {
    return IntStream.range(from, to)
        .mapToObj(it -> new Commit.Change(key(it), false, new byte[bytes], before))
        .toList();
  }

  private static List<Commit.Change> newRows(int from, int to, int bytes) {
    return rows(from, to, bytes, Commit.Change.ABSENT);
  }

  private List<ReadState.Row> state(String application) {
    return streams()
        .state(
            new ReadState(
                application,
                ID,
                List.of(),
                List.of(new ReadState.Range(new byte[] {0}, new byte[0], 1_000))))
        .pages()
        .getFirst()
        .rows();
  }

  private static void refused(String why, Runnable request) {
    assertThatThrownBy(request::run)
        .isInstanceOfSatisfying(
            BrokerException.class, it -> assertThat(it.describe()).contains(why));
  }

  private void recordRewind() {
    fixture.time.advanceMs(1_000);
    RewindRows.encode(StoreRewind.atEndOf(fixture.storage.log(), 0, fixture.time.nowMs()))
        .forEach(row -> StoreWrites.atomic(fixture.storage, row));
    fixture.restart();
  }

  private void reportRewind(String reporter) {
    var _ =
        fixture
            .broker
            .recovery()
            .open(RecoveryKind.BROKER_REWOUND, "", reporter, 1, fixture.time.nowMs());
    fixture.pass(Duration.ofSeconds(2));
  }

  @Test
  void aWriterIsParkedAfterARewindUntilAnOperatorResumesIt() {
    open("reader", new Plan(PLAN.inputs(), List.of(), PLAN.steps(), "", ""));
    Commit repeated = commit("app", taken("app", PARTITION), List.of(), result("out", "", "pay"));
    recordRewind();

    assertThat(send(repeated)).isEqualTo(Commit.Verdict.FENCED);
    assertThat(take("app", connection, List.of()).values())
        .hasSize(3)
        .allSatisfy(
            it -> assertThat(it.stop().orElseThrow().cause()).contains("./mq streams resume app"));
    assertThat(fixture.messages("out", 0)).isEmpty();
    fixture.pass(Duration.ofSeconds(2));
    assertThat(fixture.broker.recovery().events().list().getFirst().unrepaired())
        .map(UnrepairedPeriod::subject)
        .containsExactly("stream application app");

    assertThat(desk().resume("app", "", false)).hasSize(3);
    fixture.restart();
    reportRewind("a relay that returns late");
    assertThat(taken("app", PARTITION).stop()).isEmpty();
  }

  @Test
  void anApplicationThatIsNewerThanTheOpeningIsNotParked() {
    TaskRow running = taken("app", PARTITION);
    reportRewind("the relay of a wiped broker");

    assertThat(desk().find("app").orElseThrow().tasks()).allMatch(it -> it.row().stop().isEmpty());
    assertThat(send(commit("app", running, List.of(), result("out", "", "pay"))))
        .isNotEqualTo(Commit.Verdict.FENCED);
  }

  @Test
  void aRewindThatAClientProvesFencesTheRunningTasksOnce() {
    fixture.time.advanceMs(1_000);
    fixture.restart();
    TaskRow running = taken("app", PARTITION);
    assertThat(running.stop()).isEmpty();

    reportRewind("first relay");
    assertThat(send(commit("app", running, List.of(), result("out", "", "pay"))))
        .isEqualTo(Commit.Verdict.FENCED);
    assertThat(taken("app", PARTITION).stop()).isPresent();

    assertThat(desk().resume("app", "", false)).hasSize(3);
    reportRewind("second relay");
    fixture.restart();
    fixture.pass(Duration.ofSeconds(2));
    assertThat(taken("app", PARTITION).stop()).isEmpty();
  }

  @Test
  void aCommitIsOneBatchAndCountsOnceHoweverOftenItComes() {
    Commit commit =
        commit("app", taken("app", PARTITION), newRows(0, 2, 1), result("out", "card", "alert"));
    fixture.storage.takeBatches();
    assertThat(send(commit)).isEqualTo(Commit.Verdict.APPLIED);
    assertThat(fixture.storage.takeBatches()).hasSize(1);
    fixture.restart();
    assertThat(send(commit)).isEqualTo(Commit.Verdict.REPEATED);
    assertThat(state("app")).hasSize(2);
    assertThat(desk().find("app").orElseThrow().size()).isEqualTo(new StateSize(2, 8));
    assertThat(fixture.messages("out", 0))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.property(PropertyNames.ORDERING_KEY)).contains("card");
          assertThat(it.bornTimeMs()).isEqualTo(1_234);
          assertThat(it.uniqueKey()).isPresent();
        });
  }

  @Test
  void aTwinThatOvertakesACommitBetweenItsLookAndItsWriteLeavesOneResult() {
    Commit commit =
        commit("app", taken("app", PARTITION), newRows(0, 1, 1), result("out", "", "alert"));
    fixture.storage.meanwhile(() -> {
      fixture.storage.meanwhile(() -> {});
      assertThat(send(commit)).isEqualTo(Commit.Verdict.APPLIED);
    });
    assertThat(send(commit)).isEqualTo(Commit.Verdict.REPEATED);
    assertThat(fixture.bodies("out", 0)).containsExactly("alert");
  }

  @Test
  void aMemberThatWasSilentForItsLeaseLosesItsTasksAndCannotCommit() {
    Commit late = commit("app", taken("app", SOURCE), List.of(), result("out", "", "late"));
    FakeConnection other = new FakeConnection("two");
    assertThat(take("app", other, List.of())).isEmpty();
    fixture.pass(Duration.ofSeconds(11));
    assertThat(take("app", other, List.of())).hasSize(3);
    assertThat(send(late)).isEqualTo(Commit.Verdict.FENCED);
    assertThat(fixture.bodies("out", 0)).isEmpty();
  }

  @Test
  void afterAnOpeningOfTheStoreNoInstanceCommitsWhatItReadBefore() {
    Commit stale = commit("app", taken("app", SOURCE), List.of(), result("out", "", "stale"));
    fixture.restart();
    assertThat(send(stale)).isEqualTo(Commit.Verdict.FENCED);
    assertThat(fixture.bodies("out", 0)).isEmpty();
  }

  @Test
  void anOwnerGetsNoStateThatAnotherMayHaveWrittenOrThatIsOlderThanItsOwn() {
    TaskRow row = taken("app", PARTITION);
    Function<TaskRow, ReadState.Answer> read =
        known ->
            streams()
                .state(
                    new ReadState(
                        "app",
                        ID,
                        List.of(Take.Held.of(known)),
                        List.of(ReadState.Range.only(key(0)))));
    assertThat(read.apply(next(row))).isEqualTo(ReadState.Answer.FENCED);
    send(commit("app", row, newRows(0, 1, 1)));
    assertThat(read.apply(row).pages().getFirst().rows()).hasSize(1);
    taken("app", PARTITION);
    assertThat(read.apply(next(row))).isEqualTo(ReadState.Answer.FENCED);
  }

  @Test
  void aMemberKeepsWhatItHasGivesUpWhatIsTooMuchAndLeavesWithItsConnection() {
    Map<TaskName, TaskRow> all = take("app", connection, List.of());
    FakeConnection other = new FakeConnection("two");
    take("app", other, List.of());
    Map<TaskName, TaskRow> kept = take("app", connection, all.values());
    assertThat(all).containsAllEntriesOf(kept);
    assertThat(kept.size() + take("app", other, List.of()).size()).isEqualTo(3);
    assertThat(fixture.broker.groups().members("app")).containsExactly("one", "two");
    other.close();
    assertThat(take("app", connection, kept.values())).hasSize(3);
  }

  @Test
  void aWaitingReadEndsWithAMessageAndGivesNothingOfOtherTopics() {
    long revision = streams().events(read("in", 0, 0)).revision();
    CompletableFuture<ReadEvents.Answer> waiting =
        CompletableFuture.supplyAsync(() -> streams().events(read("in", 10_000, revision)));
    fixture.send(Requests.to("in").property(PropertyNames.ORDERING_KEY, "card").body("paid"));
    PackedEvents events = waiting.join().pages().getFirst().events();
    assertThat(events.count()).isOne();
    assertThat(events.get(0))
        .satisfies(it -> {
          assertThat(it.key()).isEqualTo("card");
          assertThat(it.body()).asString(UTF_8).isEqualTo("paid");
        });
    refused("does not read out", () -> streams().events(read("out", 0, 0)));
  }

  private static ReadEvents read(String topic, int waitMs, long revision) {
    return new ReadEvents(
        "app",
        ID,
        waitMs,
        revision,
        true,
        List.of(new ReadEvents.Cursor(topic, false, 0, 0, 0, 10, 1_000)));
  }

  @Test
  void anApplicationAtALimitIsToldWhichMayShrinkAndHarmsNoOther() {
    open("other", PLAN);
    TaskRow row = taken("app", PARTITION);
    refused(
        "101 rows on this broker, and the limit is 100. Raise escrowmq.streams.max-state-rows",
        () -> send(commit("app", row, newRows(0, 101, 0))));
    refused(
        "1003 bytes on this broker, and the limit is 1000. Raise escrowmq.streams.max-state-size",
        () -> send(commit("app", row, newRows(0, 1, 1_000))));
    assertThat(desk().find("app").orElseThrow().refusal()).contains("max-state-size");
    assertThat(send(commit("app", row, newRows(0, 100, 7)))).isEqualTo(Commit.Verdict.APPLIED);
    assertThat(send(commit("app", next(row), rows(0, 100, 1, 7))))
        .isEqualTo(Commit.Verdict.APPLIED);
    fixture.pass(Duration.ofSeconds(10));
    assertThat(desk().find("app").orElseThrow().refusal()).isEmpty();

    assertThat(state("other")).isEmpty();
    assertThat(send(commit("other", taken("other", PARTITION), newRows(0, 100, 7))))
        .isEqualTo(Commit.Verdict.APPLIED);
    assertThat(state("app")).allSatisfy(it -> assertThat(it.value()).hasSize(1));
    refused("escrowmq.streams.max-applications", () -> open("third", PLAN));
  }

  @Test
  void whatIsTooLargeOrNoneOfItsBusinessIsRefusedWhole() {
    TaskRow row = taken("app", PARTITION);
    Commit.Output large = new Commit.Output("out", false, 0, "", 0, new byte[3 << 20]);
    Commit.Change foreign =
        new Commit.Change(new byte[] {1}, false, new byte[0], Commit.Change.ABSENT);
    refused(
        "4001 messages and rows, and the limit is 4000",
        () -> send(commit("app", row, newRows(0, 3_999, 0))));
    refused(
        "bytes, and the limit is 8388608",
        () -> send(commit("app", row, List.of(), large, large, large)));
    refused("a state row has 262145 bytes", () -> send(commit("app", row, newRows(0, 1, 262_145))));
    refused("not its own", () -> send(commit("app", row, List.of(foreign))));
    refused(
        "does not send to in",
        () -> send(commit("app", row, List.of(), result("out", "", "a"), result("in", "", "b"))));
    refused(
        "U+0001",
        () -> send(commit("app", row, List.of(), result("out", "k\u0002TRAN_MSG\u0001true", "a"))));
    refused("belongs to the system", () -> open("app", plan("in", SagaDesk.TOPIC)));
    refused("retry or dead-letter topic", () -> open("other", plan("%DLQ%app", "out")));
    assertThat(fixture.bodies("out", 0)).isEmpty();
  }

  @Test
  void whoHidesItsGrowthIsFoundOutAndThenEveryRowIsLookedUp() {
    TaskRow row = taken("app", PARTITION);
    refused("wrong previous size", () -> send(commit("app", row, rows(0, 200, 9, 9))));
    List<Commit.Change> mostlyTrue =
        Stream.concat(newRows(0, 99, 0).stream(), rows(99, 100, 5_000, 5_000).stream()).toList();
    IntStream.range(0, 5)
        .forEach(_ -> refused("wrong previous size", () -> send(commit("app", row, mostlyTrue))));
    assertThat(state("app")).isEmpty();
  }

  @Test
  void aGroupBelongsEitherToConsumersOrToAnApplication() {
    fixture
        .broker
        .groups()
        .heartbeat(connection, BrokerFixture.consumer("reader", "billing", "in", "*"));
    refused("the consumer group billing is in use", () -> open("billing", PLAN));
    GroupDirectory groups = fixture.broker.operations().groups();
    refused(
        "./mq streams reset app",
        () -> groups.progress().move("app", Map.of(new QueueId("in", 0), 0L)));
    refused("./mq streams reset app", () -> groups.delete("app", true));
    refused(
        "reads topic in itself",
        () -> fixture.broker.offsets().commit("app", new QueueId("in", 0), 9));
  }

  @Test
  void nobodyConsumesAnInputUnderTheApplicationsGroup() {
    fixture.send("in", "event");
    PullRequest pull = BrokerFixture.pull(connection, new QueueId("in", 0), 0, 0, "*", "app");
    refused("reads topic in itself", () -> BrokerFixture.get(fixture.pull(pull)));
    refused("reads topic in itself", () -> new PopFixture(fixture, "app", "in").pop(1, 10_000));

    fixture.send("in", "another");
    BrokerFixture.get(
        fixture.storage.write(WriteBatch.of(new Mutation.Trim(new QueueId("in", 0), 1))));
    fixture.broker.groups().heartbeat(connection, BrokerFixture.consumer("c", "app", "in", "*"));
    assertThat(fixture.broker.offsets().committed("app", new QueueId("in", 0), false)).hasValue(0);
  }

  @Test
  void aBacklogIsReadWholeAndWithinItsLimits() {
    IntStream.range(0, 2_500).forEach(it -> fixture.send("in", "%04d".formatted(it)));
    int size = fixture.messages("in", 0).getFirst().size();

    assertThat(bodies(7, 2_100, 1 << 20)).isEqualTo(numbers(7, 2_107));
    assertThat(bodies(400, 5_000, 1 << 20)).isEqualTo(numbers(400, 2_500));
    assertThat(bodies(0, 5_000, 1_500 * size + 1)).isEqualTo(numbers(0, 1_500));
    assertThat(bodies(0, 5_000, 1_024 * size + 1)).isEqualTo(numbers(0, 1_024));
    assertThat(bodies(0, 5_000, 1)).isEqualTo(numbers(0, 1));
  }

  private static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj("%04d"::formatted).toList();
  }

  private List<String> bodies(long from, int mostEvents, int mostBytes) {
    ReadEvents.Cursor cursor =
        new ReadEvents.Cursor("in", false, 0, from, 0, mostEvents, mostBytes);
    PackedEvents events =
        streams()
            .events(new ReadEvents("app", ID, 0, 0, false, List.of(cursor)))
            .pages()
            .getFirst()
            .events();
    return IntStream.range(0, events.count())
        .mapToObj(it -> new String(events.get(it).body(), UTF_8))
        .toList();
  }

  @Test
  void aReaderThatIsAheadOfARestoredShardSeesAGapAlthoughTheOffsetsWereReused() {
    repartition("kept");
    fixture.restart();
    repartition("new", "newer", "newest");

    ReadEvents.Page ahead = readRepartitioned(3);

    assertThat(ahead.end()).isEqualTo(1);
    assertThat(ahead.events().count()).isZero();
    assertThat(fixture.broker.offsets().committed("app", new QueueId("app:by-key:" + ID, 1), false))
        .as("the offset that lets retention delete the events")
        .isEmpty();
    assertThat(readRepartitioned(ahead.end()).events().count())
        .as("the events that follow a skipped gap")
        .isEqualTo(3);
  }

  @Test
  void aReaderThatResumesAtTheEndOfARestartedShardReadsBeyondIt() {
    repartition("kept");
    fixture.restart();
    repartition("new");
    assertThat(readRepartitioned(1).end()).isEqualTo(2);

    repartition("newer");
    assertThat(readRepartitioned(2).events().count()).isEqualTo(1);
  }

  @Test
  void aPositionIsLostIfItFollowsAnEventOfALaterIncarnation() {
    repartition("kept");
    String before = present().incarnation();
    fixture.time.advanceMs(1);
    fixture.restart();
    fixture.time.advanceMs(1);
    repartition("new", "newer");

    assertThat(present(new ReadEvents.Position(0, before, 1)).lost()).isEmpty();
    assertThat(present(new ReadEvents.Position(0, before, 2)).lost())
        .containsExactly(new ReadEvents.LostPosition(0, 1));
    assertThat(present(new ReadEvents.Position(0, present().incarnation(), 3)).lost()).isEmpty();
    refused("must name its cursors", () -> present(new ReadEvents.Position(1, before, 1)));
  }

  private ReadEvents.Answer present(ReadEvents.Position... positions) {
    ReadEvents.Cursor cursor = new ReadEvents.Cursor("by-key", true, 1, 0, 0, 10, 10_000);
    ReadEvents.Options options =
        new ReadEvents.Options(
            List.of(), ReadEvents.Options.NO_FRONTIER, List.of(), "", true, List.of(positions));
    return streams().events(new ReadEvents("app", ID, 0, 0, false, List.of(cursor), options));
  }

  private void repartition(String... bodies) {
    Commit.Output[] events =
        Arrays.stream(bodies)
            .map(it -> new Commit.Output("by-key", true, 1, "", 0, it.getBytes(UTF_8)))
            .toArray(Commit.Output[]::new);
    assertThat(send(commit("app", taken("app", SOURCE), List.of(), events)))
        .isEqualTo(Commit.Verdict.APPLIED);
  }

  private ReadEvents.Page readRepartitioned(long offset) {
    ReadEvents.Cursor cursor = new ReadEvents.Cursor("by-key", true, 1, offset, offset, 10, 10_000);
    return streams()
        .events(new ReadEvents("app", ID, 0, 0, false, List.of(cursor), ReadEvents.Options.NONE))
        .pages()
        .getFirst();
  }

  @Test
  void aResetWaitsForInstancesToStopAndForgetsStateAndPositionsTogether() {
    Commit.Output handedOver = new Commit.Output("by-key", true, 1, "", 0, new byte[1]);
    TaskRow row = taken("app", PARTITION);
    send(commit("app", row, newRows(0, 3, 1), handedOver, result("out", "", "stays")));
    assertThat(desk().find("app").orElseThrow().backlogs()).containsOnlyKeys(TaskName.partition(1));
    refused("application app is still running: one", () -> desk().reset("app"));
    connection.close();
    fixture.broker.groups().connectionClosed(connection);

    assertThat(desk().reset("app")).isTrue();
    refused("the application was reset", () -> send(commit("app", next(row), List.of())));
    fixture.restart();
    assertThat(desk().list()).isEmpty();
    assertThat(fixture.storage.tables().names())
        .noneMatch(it -> it.startsWith("stream-"))
        .contains(StoredAuditLog.TABLE);
    assertThat(fixture.messages("app:by-key:" + ID, 1)).isEmpty();
    assertThat(fixture.bodies("out", 0)).containsExactly("stays");
    open("app", plan("elsewhere", "out"));
  }

  @Test
  void rightsGoOnDependingOnAnInputThatWasDropped() {
    open("app", new Plan(List.of("in", "secret"), List.of(), List.of(), "", ""));
    open("app", PLAN);
    fixture.restart();
    assertThat(streams().inputs("app")).containsExactly("in", "secret");
  }

  @Test
  void aMessageWhosePropertiesAreAtTheLimitBecomesADeadLetterToo() {
    fixture.send(
        Requests.to("in")
            .property("note", "n".repeat(32_500))
            .property("shop", "7")
            .body("unreadable"));
    Commit.Letter letter = new Commit.Letter(SOURCE, 0, "", new byte[0], "ä".repeat(1_500));
    send(
        new Commit(
            "app",
            ID,
            List.of(new Commit.Task(next(taken("app", SOURCE)), List.of())),
            List.of(),
            List.of(letter)));
    assertThat(fixture.messages("%DLQ%app", 0))
        .singleElement()
        .satisfies(it -> {
          assertThat(it.property("shop")).contains("7");
          assertThat(it.property("note")).isPresent();
          assertThat(it.property("EMQ_DROPPED_PROPERTIES")).isEmpty();
        });
  }

  @Test
  void aTopicForPlainMessagesTakesKeyedResultsAndOneForTransactionsIsRefusedAtTheStart() {
    Consumer<String> type =
        kind ->
            fixture
                .broker
                .topics()
                .createOrUpdate(
                    new TopicConfig("out", 1, 1, 6, 0, false, Map.of("message.type", kind)));
    type.accept("NORMAL");
    assertThat(
            send(commit("app", taken("app", PARTITION), List.of(), result("out", "card", "alert"))))
        .isEqualTo(Commit.Verdict.APPLIED);
    type.accept("TRANSACTION");
    refused("TRANSACTION", () -> open("app", PLAN));
  }

  @Test
  void aTaskWhoseRowIsGoneDoesNotBeginAnew() {
    taken("app", SOURCE);
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(new Mutation.Delete("stream-tasks", Bytes.utf8("app/in@0")))));
    refused("the row of task in@0 of application app is missing", () -> taken("app", SOURCE));
  }

  @Test
  void anEventThatIsHandedOverIsNotFoundByItsAddress() {
    Commit.Output handedOver = new Commit.Output("by-key", true, 1, "", 0, new byte[1]);
    send(commit("app", taken("app", PARTITION), List.of(), handedOver));
    long position = fixture.messages("app:by-key:" + ID, 1).getFirst().position();

    assertThat(fixture.broker.offsets().at(position)).isEmpty();
    SendBackRequest back = new SendBackRequest("g", position, "", -1, OptionalInt.empty());
    assertThat(
            BrokerFixture.codeOf(() -> BrokerFixture.get(fixture.broker.sending().sendBack(back))))
        .isEqualTo(ErrorCode.MESSAGE_NOT_FOUND);
  }

  @Test
  void theLetterOfAPartitionBelongsToEveryInput() {
    open("app", new Plan(List.of("in", "secret"), PLAN.outputs(), PLAN.steps(), "", ""));
    open("app", PLAN);
    Commit.Letter letter = new Commit.Letter(SOURCE, 0, "by-key:0:YQ==", new byte[1], "why");
    Commit.Task task = new Commit.Task(next(taken("app", PARTITION)), List.of());
    send(new Commit("app", ID, List.of(task), List.of(), List.of(letter)));

    assertThat(MessageOrigin.all(fixture.messages("%DLQ%app", 0).getFirst()))
        .containsExactly("in", "secret");
  }

  @Test
  void anInputThatWasDroppedHasNoLag() {
    fixture.topic("old", 1);
    fixture.send("old", "m");
    open("app", new Plan(List.of("in", "old"), PLAN.outputs(), PLAN.steps(), "", ""));
    ReadEvents.Cursor cursor = new ReadEvents.Cursor("old", false, 0, 1, 1, 1, 1);
    streams().events(new ReadEvents("app", ID, 0, 0, false, List.of(cursor)));
    QueueId old = new QueueId("old", 0);
    assertThat(fixture.broker.offsets().committed("app", old, false)).hasValue(1);

    open("app", PLAN);
    assertThat(fixture.broker.offsets().committed("app", old, false)).isEmpty();
  }

  @Test
  void noQueueCountsAsSilentBecauseTheClockHasLeapt() {
    for (long days : new long[] {10, -10}) {
      fixture.time.stepWallTo(fixture.time.nowMs() + Duration.ofDays(days).toMillis());
      ReadEvents.Answer answer =
          streams().events(new ReadEvents("app", ID, 0, 0, false, List.of()));
      assertThat(answer.servingSinceMs()).isEqualTo(fixture.time.nowMs());
      fixture.time.advance(Duration.ofMinutes(1));
    }
  }

  @Test
  void aRemovedStoreIsDeletedInBatchesOfBoundedSize() {
    fixture.close();
    fixture = BrokerFixture.withDefaults();
    define();
    List<Plan.Step> steps = List.of(PLAN.steps().getFirst(), new Plan.Step("sums", "sum", false));
    open("app", new Plan(PLAN.inputs(), PLAN.outputs(), steps, "", ""));
    open("app", PLAN);
    List<Commit.Change> large =
        IntStream.range(0, 20)
            .mapToObj(it -> ("\0sums=" + it).getBytes(UTF_8))
            .map(key -> new Commit.Change(key, false, new byte[250_000], Commit.Change.ABSENT))
            .toList();
    send(commit("app", taken("app", PARTITION), large));
    Layout layout = new Layout(ID, List.of("escrowmq"), 2, true);

    streams().open(new Open("app", Optional.of(new Open.Definition(layout, PLAN, Map.of(), true))));

    assertThat(fixture.storage.takeDeletionCounts(WriteBatch.STATE_TABLE)).containsExactly(16L, 4L);
    assertThat(desk().find("app").orElseThrow().size()).isEqualTo(StateSize.NONE);
  }

  @Test
  void aRemovedStoreIsDeletedOnRequestAndItsOwnerIsFenced() {
    List<Plan.Step> steps = List.of(PLAN.steps().getFirst(), new Plan.Step("sums", "sum", false));
    open("app", new Plan(PLAN.inputs(), PLAN.outputs(), steps, "", ""));
    open("app", PLAN);
    TaskRow owned = taken("app", PARTITION);
    send(
        commit(
            "app",
            owned,
            Stream.of("sums=k", "sums:k", "sums@k", "sums2=k")
                .map(it ->
                    new Commit.Change(
                        ("\0" + it).getBytes(UTF_8), false, new byte[2], Commit.Change.ABSENT))
                .toList()));
    Layout layout = new Layout(ID, List.of("escrowmq"), 2, true);
    Open request = new Open("app", Optional.of(new Open.Definition(layout, PLAN, Map.of(), true)));

    assertThat(streams().open(Open.read(new ByteReader(request.bytes()))).steps().retired())
        .isEmpty();

    fixture.restart();
    assertThat(state("app"))
        .singleElement()
        .satisfies(it -> assertThat(it.key()).asString().endsWith("sums2=k"));
    assertThat(desk().find("app").orElseThrow().size()).isEqualTo(new StateSize(1, 10));
    assertThat(send(commit("app", next(owned), newRows(0, 1, 1)))).isEqualTo(Commit.Verdict.FENCED);
  }
}
