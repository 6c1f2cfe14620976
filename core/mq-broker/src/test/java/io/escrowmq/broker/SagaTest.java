package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.sagas.SagaReplies;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.saga.coordinator.CommandReplay;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.PopAnswer;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDetails;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.protocol.sagas.StepState;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Sagas on a store, with a clock; the test plays their services. */
final class SagaTest {
  private static final String STEPS =
      """
      {"name":"flight","command":{"to":"Oslo"}},{"name":"hotel","command":2},{"name":"pay","command":3,"pivot":true},{"name":"mail","command":4}\
      """;
  private static final Pattern TOKEN = Pattern.compile("\"token\":(\"[^\"]+\")");

  private BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  private static String startOf(String key, String steps) {
    return "{\"saga\":\"travel\",\"key\":\"" + key + "\",\"steps\":[" + steps + "]}";
  }

  private String start(String key) {
    fixture.send(SagaDesk.TOPIC, startOf(key, STEPS));
    return desk()
        .list(new SagaDesk.Query(Set.of(SagaStatus.values()), "travel", key, 1, Optional.empty()))
        .entries()
        .getFirst()
        .id();
  }

  private List<Message> messages(String topic) {
    return IntStream.range(0, 8)
        .mapToObj(queue -> fixture.messages(topic, queue))
        .flatMap(List::stream)
        .toList();
  }

  /** What a step was asked, in order. */
  private List<String> asked(String step) {
    return messages(step).stream().map(it -> it.tags().orElseThrow()).toList();
  }

  private String answerTo(String step, int command, String members) {
    Matcher token = TOKEN.matcher(SampleMessages.textOf(messages(step).get(command)));
    assertThat(token.find()).isTrue();
    return "{\"token\":" + token.group(1) + "," + members + "}";
  }

  private void answer(String step, String members) {
    fixture.send(SagaDesk.TOPIC, answerTo(step, messages(step).size() - 1, members));
  }

  private void done(String... steps) {
    for (String step : steps) {
      answer(step, "\"done\":{\"of\":\"" + step + "\"}");
    }
  }

  /** In one leap. */
  private void pass(Duration time) {
    fixture.time.advance(time);
    fixture.pass(Duration.ofMillis(300));
  }

  private SagaDesk desk() {
    return fixture.broker.operations().sagaAdmin();
  }

  private SagaStatus status(String id) {
    return desk().find(id).orElseThrow().entry().status();
  }

  private long figure(String name) {
    return fixture.broker.statistics().get("sagas-" + name);
  }

  @Test
  void eachAnswerReleasesTheNextCommandAcrossRestarts() {
    String id = start("t-1");
    for (String step : List.of("flight", "hotel", "pay", "mail")) {
      assertThat(asked(step)).containsExactly("do");
      assertThat(figure("running")).isOne();
      fixture.restart();
      done(step, step);
    }

    assertThat(messages("travel-ended"))
        .map(SampleMessages::textOf)
        .containsExactly(
            "{\"saga\":\"travel\",\"key\":\"t-1\",\"complete\":true,\"step\":\"\",\"reason\":\"\"}");
    assertThat(desk().find(id).orElseThrow().payloads().getFirst())
        .isEqualTo(new SagaDetails.Payloads("{\"to\":\"Oslo\"}", "{\"of\":\"flight\"}", false));
    pass(Duration.ofHours(2));
    assertThat(status(id)).as("its time limits have passed").isEqualTo(SagaStatus.COMPLETE);
    assertThat(figure("running")).isZero();
  }

  @Test
  void theHorizonOfAStepCoversTheOpenSagas() {
    start("t-1");
    pass(Duration.ofMinutes(10));
    var offsets = fixture.broker.offsets();

    assertThat(offsets.oldestDeliverableAge("mail", Set.of("mail")).toMinutes()).isEqualTo(10);
    assertThat(offsets.oldestDeliverableAge("audit", Set.of("mail"))).isZero();
    done("flight", "hotel", "pay", "mail");
    assertThat(offsets.oldestDeliverableAge("mail", Set.of("mail")).toMinutes()).isZero();
  }

  @Test
  void theHorizonOfAllStepsCoversTheCommandsOfOtherServices() {
    start("t-1");
    done("flight", "hotel", "pay");
    fixture.broker.offsets().commit("flight", new QueueId("flight", 0), 0);
    pass(Duration.ofMinutes(10));
    done("mail");
    fixture.topic("idle", 1);
    var offsets = fixture.broker.offsets();

    assertThat(offsets.oldestDeliverableAge("idle", Set.of("idle"))).isZero();
    assertThat(offsets.oldestDeliverableAge("idle", Set.of("idle", SagaDesk.TOPIC)).toMinutes())
        .isEqualTo(10);
  }

  @Test
  void aRefusalUndoesTheOthersInReverse() {
    String id = start("t-1");
    done("flight", "hotel");
    answer("pay", "\"refused\":\"no money\"");

    assertThat(List.of(asked("flight"), asked("hotel"), asked("pay")))
        .containsExactly(List.of("do"), List.of("do", "undo"), List.of("do"));
    assertThat(SampleMessages.textOf(messages("hotel").getLast()))
        .contains("\"command\":2,\"answer\":{\"of\":\"hotel\"}");
    done("hotel", "flight");
    assertThat(desk().find(id).orElseThrow().entry())
        .extracting(SagaEntry::status, SagaEntry::cause)
        .containsExactly(SagaStatus.UNDONE, "pay: no money");
  }

  @Test
  void aSilentStepIsUndoneAndASilentPivotIsAsked() {
    String id = start("t-1");
    done("flight", "hotel");
    pass(Duration.ofMinutes(61));
    assertThat(asked("pay")).containsExactly("do", "settle");
    assertThat(status(id)).isEqualTo(SagaStatus.RUNNING);
    assertThat(figure("oldest-ms")).isGreaterThan(3_600_000);

    String silent = start("t-2");
    pass(Duration.ofMinutes(61));
    assertThat(status(silent)).isEqualTo(SagaStatus.TURNING_BACK);
    assertThat(asked("flight")).containsExactlyInAnyOrder("do", "do", "undo");
  }

  /** So it is after the restore of a backup, of whose sagas the services know more. */
  @Test
  void aTimeLimitThatPassedWhileTheServerWasDownUndoesNothingAtOnce() {
    String id = start("t-1");
    fixture.broker.close();
    fixture.time.advance(Duration.ofHours(5));
    fixture.restart();

    pass(Duration.ofMinutes(59));
    assertThat(status(id)).isEqualTo(SagaStatus.RUNNING);
    pass(Duration.ofMinutes(2));
    assertThat(status(id)).isEqualTo(SagaStatus.TURNING_BACK);
  }

  @Test
  void aClockThatLeapsAheadUndoesNothingAtOnce() {
    String id = start("t-1");
    fixture.time.stepWallTo(fixture.time.nowMs() + Duration.ofDays(10).toMillis());
    pass(Duration.ofSeconds(1));

    pass(Duration.ofMinutes(59));
    assertThat(status(id)).isEqualTo(SagaStatus.RUNNING);
    pass(Duration.ofMinutes(2));
    assertThat(status(id)).isEqualTo(SagaStatus.TURNING_BACK);
  }

  @Test
  void aTopicThatAnApplicationHadBeforeStaysItsOwn() {
    BrokerFixture.get(
        fixture.storage.write(
            WriteBatch.of(TopicManager.putOf(TopicConfig.of(SagaDesk.TOPIC, 2)))));
    fixture.restart();
    fixture.send(SagaDesk.TOPIC, "hello");
    fixture.send(SagaDesk.TOPIC, startOf("t-1", STEPS));
    pass(Duration.ofSeconds(1));
    assertThat(asked("flight")).isEmpty();
    assertThat(figure("events-waiting")).isZero();

    fixture.broker.topics().delete(SagaDesk.TOPIC);
    start("t-1");
    assertThat(asked("flight")).containsExactly("do");
  }

  @Test
  void sagasThatFailTogetherAreRetriedAtDifferentTimes() {
    for (int saga = 0; saga < 60; saga++) {
      start("t-" + saga);
    }
    for (int saga = 0; saga < 60; saga++) {
      fixture.send(SagaDesk.TOPIC, answerTo("flight", saga, "\"failed\":\"deadlock\""));
    }

    fixture.pass(Duration.ofMillis(875));
    assertThat(asked("flight")).hasSizeBetween(61, 119);
    fixture.pass(Duration.ofMillis(500));
    assertThat(asked("flight")).hasSize(120);
  }

  @Test
  void failuresAreRetriedEverMoreSlowlyUntilTheSagaIsParked() {
    String id = start("t-1");
    done("flight", "hotel", "pay");
    for (long pauseSeconds : new long[] {1, 2, 4, 8, 16, 32, 64, 128, 256, 300}) {
      int sent = asked("mail").size();
      answer("mail", "\"refused\":\"counts as a failure\"");
      answer("mail", "\"failed\":\"the same attempt\"");
      fixture.pass(Duration.ofMillis(750 * pauseSeconds - 1));
      assertThat(asked("mail")).hasSize(sent);
      fixture.pass(Duration.ofMillis(250 * pauseSeconds + 300));
      assertThat(asked("mail")).hasSize(sent + 1);
    }
    assertThat(List.of(figure("failing"), figure("step-failures-total"))).containsExactly(1L, 10L);

    pass(Duration.ofDays(1));
    assertThat(asked("mail")).as("silence is broken daily").hasSize(12);
    pass(Duration.ofDays(2));
    assertThat(status(id)).isEqualTo(SagaStatus.PARKED);
    assertThat(desk().steer(id, SagaWish.of(SagaWish.Kind.TURN_BACK), "ann", "why not"))
        .isInstanceOf(SagaDesk.Verdict.Refused.class);
    assertThat(desk().steer(id, SagaWish.of(SagaWish.Kind.RETRY), "ann", "mended"))
        .isEqualTo(new SagaDesk.Verdict.Applied(SagaStatus.FAILING));
    done("mail");
    assertThat(status(id)).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void anAnswerThatHasWaitedCountsBeforeATimeLimit() {
    String id = start("t-1");
    String answer = answerTo("flight", 0, "\"done\":1");
    fixture.storage.meanwhile(() ->
        fixture.storage.failWith(StorageException.retriable("away", "Wait.", new IOException())));
    fixture.send(SagaDesk.TOPIC, answer);
    assertThat(figure("events-waiting")).isOne();

    fixture.storage.meanwhile(() -> {});
    fixture.storage.failWith(null);
    pass(Duration.ofHours(2));
    assertThat(status(id)).isEqualTo(SagaStatus.RUNNING);
    assertThat(asked("hotel")).containsExactly("do");
  }

  @Test
  void retentionKeepsAStartUntilTheStalledEngineHasReadIt() {
    QueueId events = new QueueId(SagaDesk.TOPIC, 0);
    start("read");
    fixture.storage.unwritableTable = Optional.of("saga-engine");
    fixture.send(SagaDesk.TOPIC, startOf("unread", STEPS));
    pass(Duration.ofDays(4));
    fixture.restart();
    pass(Duration.ofMinutes(2));
    assertThat(fixture.messages(events)).extracting(Message::queueOffset).containsExactly(1L);

    fixture.storage.unwritableTable = Optional.empty();
    fixture.pass(Duration.ofMinutes(2));

    var query =
        new SagaDesk.Query(Set.of(SagaStatus.values()), "travel", "unread", 1, Optional.empty());
    assertThat(desk().list(query).entries()).hasSize(1);
    assertThat(figure("events-set-aside-total")).isZero();
    assertThat(fixture.messages(events)).isEmpty();
  }

  @Test
  void aTurnThatWasNotWrittenIsTakenAgainOnce() {
    start("t-1");
    fixture.storage.meanwhile(() ->
        fixture.storage.failWith(StorageException.retriable("away", "Wait.", new IOException())));
    done("flight");
    fixture.storage.meanwhile(() -> {});
    fixture.storage.failWith(null);
    fixture.pass(Duration.ofSeconds(1));

    assertThat(asked("hotel")).containsExactly("do");
    assertThat(fixture.storage.takeBatches())
        .filteredOn(it -> it.mutations().size() > 2)
        .isNotEmpty()
        .allMatch(it -> it.durability().equals(Optional.of(Durability.DURABLE)));
  }

  @Test
  void aKeyHasOneSagaAndAnotherStartIsAConflict() {
    start("t-1");
    start("t-1");
    assertThat(figure("conflicts-total")).isZero();
    fixture.send(SagaDesk.TOPIC, startOf("t-1", STEPS.replace("Oslo", "Rome")));

    assertThat(asked("flight")).hasSize(1);
    assertThat(figure("conflicts-total")).isOne();
  }

  @Test
  void aServiceCannotAnswerForAnotherStep() {
    String id = start("t-1");
    String own = answerTo("flight", 0, "\"done\":1");
    done("flight");
    fixture.send(SagaDesk.TOPIC, own.replace("-0-do-", "-1-do-"));
    fixture.send(SagaDesk.TOPIC, own.replace("-0-do-", "-63-do-"));

    assertThat(figure("events-set-aside-total")).isEqualTo(2);
    assertThat(desk().find(id).orElseThrow().entry().steps().get(1).state())
        .isEqualTo(StepState.DOING);
  }

  @Test
  void anAnswerByHandGoesOnAndWhatContradictsItIsAConflict() {
    String id = start("t-1");
    assertThat(desk().steer(id, new SagaWish(SagaWish.Kind.UNDONE, "flight", ""), "ann", "wrong"))
        .isInstanceOf(SagaDesk.Verdict.Refused.class);
    assertThat(
            codeOf(() ->
                desk()
                    .steer(
                        id,
                        new SagaWish(SagaWish.Kind.DONE, "flight", "1,\"x\":2"),
                        "ann",
                        "typo")))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);
    desk().steer(id, new SagaWish(SagaWish.Kind.DONE, "flight", " {} "), "ann", "booked by phone");
    answer("flight", "\"refused\":\"full\"");

    assertThat(asked("hotel")).containsExactly("do");
    assertThat(desk().find(id).orElseThrow().notes().getLast().event())
        .isEqualTo(SagaDetails.Event.CONFLICT);
    assertThat(
            fixture.storage.tables().scan(StoredAuditLog.TABLE, Bytes.EMPTY, Optional.empty(), 9))
        .map(row -> row.value().asUtf8())
        .satisfiesExactly(
            it -> assertThat(it).contains("saga.conflict", id),
            it -> assertThat(it).contains("saga.steer", "ann", "booked by phone", "flight"));
  }

  @Test
  void whatCannotBePlayedIsRefusedAtTheDoor() {
    fixture
        .broker
        .topics()
        .createOrUpdate(new TopicConfig("hotel", 1, 1, TopicConfig.READ, 0, false, Map.of()));

    assertThatThrownBy(() -> start("t-1"))
        .hasMessageContaining("topic hotel does not accept messages");
    assertThatThrownBy(() -> fixture.send(SagaDesk.TOPIC, "hello"))
        .hasMessageContaining("is not valid JSON");
    assertThatThrownBy(() ->
            fixture.send(
                SagaDesk.TOPIC, startOf("k", "{\"name\":\"EMQ_SYS_TX_AUDIT\",\"command\":1}")))
        .hasMessageContaining("belongs to the system");
    assertThatThrownBy(() ->
            BrokerFixture.get(
                fixture.broker.sending().sendBatch(Requests.to(SagaDesk.TOPIC).batchOf("{}"))))
        .hasMessageContaining("a batch cannot");
    assertThatThrownBy(() -> fixture.broker.topics().delete(SagaDesk.TOPIC))
        .hasMessageContaining("belongs to the system");
    assertThat(fixture.messages(SagaDesk.TOPIC, 0)).isEmpty();
  }

  @Test
  void theLargestSagaFitsIntoBatches() {
    String large = "\"" + "x".repeat((256 << 10) - 2) + "\"";
    String sideBySide =
        IntStream.range(0, 16)
            .mapToObj(
                i -> ",{\"name\":\"c" + i + "\",\"compose\":true,\"together\":" + (i > 0) + "}")
            .collect(Collectors.joining());
    fixture.send(
        SagaDesk.TOPIC,
        "{\"saga\":\"travel\",\"key\":\"k\",\"input\":"
            + large
            + ",\"steps\":[{\"name\":\"a\",\"command\":1},{\"name\":\"b\",\"command\":1},{\"name\":\"c\",\"command\":1}"
            + sideBySide
            + "]}");
    for (String step : List.of("a", "b", "c")) {
      answer(step, "\"done\":" + large);
    }

    assertThat(messages("travel-compose"))
        .hasSize(16)
        .map(SampleMessages::textOf)
        .allMatch(it -> it.endsWith("\"tooLarge\":[\"c\"]}"));
  }

  @Test
  void listsComeInPagesAndEndedSagasAreForgotten() {
    List<String> ids = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      fixture.send(
          SagaDesk.TOPIC,
          startOf(
              "t-" + i,
              "{\"name\":\"a\",\"command\":"
                  + (i < 2 ? "null" : "1")
                  + ",\"withinMs\":2592000000}"));
      fixture.pass(Duration.ofMillis(5));
    }
    List<String> keys = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      SagaDesk.Page page =
          desk().list(new SagaDesk.Query(Set.of(SagaStatus.values()), "", "", 2, cursor));
      page.entries().forEach(it -> keys.add(it.key()));
      page.entries().forEach(it -> ids.add(it.id()));
      cursor = page.cursor();
    } while (cursor.isPresent());
    assertThat(keys).containsExactly("t-2", "t-3", "t-4", "t-1", "t-0");

    fixture.time.advance(Duration.ofDays(8));
    fixture.pass(Duration.ofMinutes(2));
    assertThat(ids)
        .map(id -> desk().find(id).isPresent())
        .containsExactly(true, true, true, false, false);
    assertThat(fixture.storage.tables().scan("saga-list", Bytes.EMPTY, Optional.empty(), 9))
        .hasSize(3);
  }

  @Test
  void sagasWithLargePayloadsAreDeletedInSeveralBatches() {
    String step = "{\"name\":\"flight\",\"command\":\"" + "x".repeat(250_000) + "\"}";
    for (int i = 0; i < 7; i++) {
      fixture.send(SagaDesk.TOPIC, startOf("t-" + i, step));
    }
    for (int i = 0; i < 7; i++) {
      fixture.send(SagaDesk.TOPIC, answerTo("flight", i, "\"done\":1"));
    }
    fixture.time.advance(Duration.ofDays(8));
    fixture.pass(Duration.ofMinutes(2));
    assertThat(fixture.storage.takeDeletionCounts("saga")).containsExactly(5L, 2L);
  }

  @Test
  void aStoreThatAnnouncesNothingIsAsked() {
    fixture.close();
    fixture = new BrokerFixture(BrokerSettings.DEFAULT, Set.of());
    fixture.send(SagaDesk.TOPIC, startOf("t-1", STEPS));
    fixture.pass(Duration.ofMillis(50));

    assertThat(asked("flight")).containsExactly("do");
  }

  @Test
  void aReplayedStartOfALostSagaRepeatsTheIdsOfItsStepsAndItsEnd() {
    for (int run = 0; run < 2; run++) {
      fixture.send(
          new SendRequestBuilder(SagaDesk.TOPIC)
              .sender("travel", "", BrokerFixture.ADDRESS, fixture.time.nowMs())
              .contents(
                  MessageProperties.append(
                      "", MessageProperties.UNIQUE_KEY, "F0DE21ED" + "A".repeat(24)),
                  StandardCharsets.UTF_8.encode(startOf("t-1", STEPS)))
              .build());
      done("flight", "hotel", "pay", "mail");
      String id =
          desk()
              .list(
                  new SagaDesk.Query(
                      Set.of(SagaStatus.values()), "travel", "t-1", 1, Optional.empty()))
              .entries()
              .getFirst()
              .id();
      StoreWrites.atomic(fixture.storage, new Mutation.Delete("saga", Bytes.utf8(id)));
      assertThat(replayOf("pay")).isEqualTo(CommandReplay.REPORT);
      fixture.restart();
      pass(Duration.ofSeconds(1));
    }

    assertThat(messages("pay"))
        .hasSize(2)
        .map(SampleMessages::textOf)
        .containsOnly(SampleMessages.textOf(messages("pay").getFirst()));
    assertThat(messages("travel-ended"))
        .hasSize(2)
        .map(it -> it.uniqueKey().orElseThrow())
        .allMatch(id -> id.matches("F0DE5A6A[0-9A-F]{24}"), "has the form that inboxes know")
        .containsOnly(messages("travel-ended").getFirst().uniqueKey().orElseThrow());
  }

  @Test
  void aRestoredServiceRepeatsOnlyTheStepsThatItsCommandsHaveDone() {
    String id = start("t-1");
    done("flight");
    answer("hotel", "\"pending\":true");
    assertThat(replayOf("hotel")).isEqualTo(CommandReplay.DELIVER);
    done("hotel");
    answer("pay", "\"refused\":\"no money\"");

    assertThat(List.of("flight", "hotel", "pay"))
        .map(this::replayOf)
        .containsExactly(CommandReplay.DELIVER, CommandReplay.REPORT, CommandReplay.SKIP);
    answer("flight", "\"refused\":\"full in the replay\"");
    assertThat(desk().find(id).orElseThrow())
        .asString()
        .contains("step flight counts as done, and its service says: refused");
  }

  @Test
  void aLateRefusalContradictsAConfirmedStepButNoStepAfterThePivot() {
    String id = start("t-1");
    answer("flight", "\"done\":1,\"confirm\":true");
    done("hotel", "pay", "mail", "flight");

    for (String step : List.of("flight", "mail")) {
      fixture.send(SagaDesk.TOPIC, answerTo(step, 0, "\"refused\":\"no\""));
    }

    assertThat(desk().find(id).orElseThrow())
        .asString()
        .contains("step flight counts as confirmed")
        .doesNotContain("step mail counts");
  }

  @Test
  void aPoppedCommandCarriesTheOutcomeThatItsSagaHasRecorded() {
    String id = start("t-1");
    assertThat(poppedOutcomes("flight")).containsExactly("none");
    done("flight");
    answer("hotel", "\"refused\":\"full\"");
    fixture.restart();

    assertThat(poppedOutcomes("hotel")).containsExactly("SKIP");
    assertThat(poppedOutcomes("flight")).containsExactly("DONE", "none");
    done("flight");
    assertThat(poppedOutcomes("flight")).containsExactly("DONE", "DONE");
    StoreWrites.atomic(fixture.storage, new Mutation.Delete("saga", Bytes.utf8(id)));
    assertThat(poppedOutcomes("hotel")).containsExactly("UNKNOWN");
  }

  @Test
  void aTimedOutCommandHasNoOutcomeUntilAnOperatorAnswers() {
    String id = start("t-1");
    pass(Duration.ofHours(2));
    assertThat(poppedOutcomes("flight")).containsExactly("none", "none");

    desk().steer(id, new SagaWish(SagaWish.Kind.UNDONE, "flight", ""), "ann", "no service");

    assertThat(poppedOutcomes("flight")).containsExactly("SKIP", "SKIP");
  }

  /** Pops the step's commands, and gives them back. */
  private List<String> poppedOutcomes(String step) {
    PopFixture service = new PopFixture(fixture, step, step);
    PopAnswer answer = BrokerFixture.get(service.door().pop(service.request(9, 60_000, 0)));
    List<String> outcomes =
        answer.messages().stream()
            .map(it -> PlainMessage.of(it).properties().getOrDefault("EMQ_SAGA_OUTCOME", "none"))
            .toList();
    PopFixture.got(answer).forEach(it -> service.change(it, 0));
    return outcomes;
  }

  private CommandReplay replayOf(String step) {
    return SagaReplies.replayOf(messages(step).getFirst(), fixture.storage.tables());
  }
}
