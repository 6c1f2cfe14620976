package io.escrowmq.broker;

import static io.escrowmq.broker.BrokerFixture.codeOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaDesk.Cancellation;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Headers, later answers, results, cancellation and clocks of sagas; the test plays the services.
 */
final class SagaResultsTest {
  private static final String STEPS =
      """
      {"name":"seat","command":1},{"name":"pay","command":2,"pivot":true},{"name":"mail","command":3}\
      """;
  private static final Map<String, String> DETAILED = Map.of("EMQ_SAGA_END", "detailed");
  private static final Pattern TOKEN = Pattern.compile("\"token\":(\"[^\"]+\")");
  private static final String CANCELLATION =
      "{\"saga\":\"trip\",\"key\":\"k\",\"cancel\":\"no time\"}";
  private static final String PENDING = "\"pending\":true";

  private final BrokerFixture fixture = BrokerFixture.withDefaults();

  @AfterEach
  void close() {
    fixture.close();
  }

  private void start(String steps, Map<String, String> properties) {
    SendRequest start =
        Requests.to(SagaDesk.TOPIC)
            .body("{\"saga\":\"trip\",\"key\":\"k\",\"steps\":[" + steps + "]}")
            .build();
    BrokerFixture.get(
        fixture
            .broker
            .sending()
            .send(
                start.toBuilder()
                    .contents(MessageProperties.format(properties), start.body())
                    .build()));
  }

  private void startWithin(Duration limit) {
    start(
        STEPS.replace("\"command\":1", "\"command\":1,\"withinMs\":" + limit.toMillis()), DETAILED);
  }

  private List<Message> messages(String topic) {
    return IntStream.range(0, 8)
        .mapToObj(queue -> fixture.messages(topic, queue))
        .flatMap(List::stream)
        .toList();
  }

  private List<String> asked(String step) {
    return messages(step).stream().map(it -> it.tags().orElseThrow()).toList();
  }

  private String last(String topic) {
    return SampleMessages.textOf(messages(topic).getLast());
  }

  private void answer(String step, String members) {
    answerTo(last(step), members);
  }

  private void answerTo(String command, String members) {
    Matcher token = TOKEN.matcher(command);
    assertThat(token.find()).isTrue();
    fixture.send(SagaDesk.TOPIC, "{\"token\":" + token.group(1) + "," + members + "}");
  }

  private void done(String... steps) {
    for (String step : steps) {
      answer(step, "\"done\":\"" + step + "\"");
    }
  }

  private void pass(Duration time) {
    fixture.time.advance(time);
    fixture.pass(Duration.ofMillis(300));
  }

  private void moveWallClock(Duration by) {
    fixture.time.stepWallTo(fixture.time.nowMs() + by.toMillis());
  }

  private SagaDesk desk() {
    return fixture.broker.operations().sagaAdmin();
  }

  private SagaEntry saga() {
    return desk().report("trip", "k", Duration.ZERO).orElseThrow().entry();
  }

  private Cancellation cancel() {
    return desk().cancel("trip", "k", "no time");
  }

  @Test
  void theHeadersOfTheStartReachEveryCommandAndTheEnd() {
    start(STEPS, Map.of("tenant", "acme", "EMQ_OTHER", "x", "TAGS", "mine", "contentType", "x/y"));
    done("seat");
    fixture.restart();
    answer("pay", "\"refused\":\"no\"");
    done("seat");

    assertThat(asked("seat")).containsExactly("do", "undo");
    for (String topic : List.of("seat", "pay", "trip-ended")) {
      assertThat(messages(topic))
          .isNotEmpty()
          .allSatisfy(it ->
              assertThat(MessageProperties.parse(it.propertiesText()))
                  .containsEntry("tenant", "acme")
                  .doesNotContainKeys("EMQ_OTHER", "contentType"));
    }
    fixture.time.advance(Duration.ofDays(8));
    fixture.pass(Duration.ofMinutes(2));
    assertThat(fixture.storage.tables().scan("saga-payload", Bytes.EMPTY, Optional.empty(), 9))
        .isEmpty();
  }

  @Test
  void headersThatDoNotFitAreReportedAndDoNotStopTheSaga() {
    start(STEPS, Map.of("large", "x".repeat(32_000)));

    assertThat(asked("seat")).containsExactly("do");
    assertThat(fixture.broker.statistics()).containsEntry("sagas-conflicts-total", 1L);
  }

  @Test
  void aFailureNamesItsBackOffAndCountsOnlyForItsAttempt() {
    start(STEPS, Map.of());
    answer("seat", "\"failed\":\"busy\",\"attempt\":1,\"retryAfterMs\":600000");
    pass(Duration.ofMinutes(9));
    assertThat(asked("seat")).hasSize(1);
    pass(Duration.ofMinutes(1));
    assertThat(last("seat")).contains("\"attempt\":2");

    answer("seat", "\"failed\":\"a duplicate\",\"attempt\":1");
    answer("seat", PENDING + ",\"attempt\":1");
    assertThat(saga().steps().getFirst())
        .extracting(SagaEntry.Step::failures, SagaEntry.Step::pending)
        .containsExactly(1, false);
    assertThatThrownBy(() -> answer("seat", "\"done\":1,\"retryAfterMs\":5"))
        .hasMessageContaining("retryAfterMs");
    assertThatThrownBy(() -> answer("seat", "\"pending\":false")).hasMessageContaining("true");
  }

  @Test
  void aPendingStepWaitsForDaysWithoutFailingOrParking() {
    start(STEPS, Map.of());
    for (String step : List.of("seat", "pay", "mail")) {
      String command = last(step);
      fixture.readWithoutKeeping(step);
      answer(step, PENDING);
      pass(Duration.ofDays(2));
      fixture.restart();
      pass(Duration.ofDays(2));
      assertThat(saga().status()).isEqualTo(SagaStatus.RUNNING);
      assertThat(saga().steps()).filteredOn(SagaEntry.Step::pending).hasSize(1);
      assertThat(asked(step)).as("retention has deleted the only command").isEmpty();
      answerTo(command, PENDING + ",\"again\":true");
      pass(Duration.ofSeconds(1));
      assertThat(asked(step)).containsExactly("do");
      assertThat(saga().status()).isEqualTo(SagaStatus.RUNNING);
      done(step);
    }
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aPivotThatStaysPendingWhenAskedToSettleIsParked() {
    start(STEPS, Map.of());
    done("seat");
    cancel();
    pass(Duration.ofSeconds(1));
    assertThat(asked("pay")).containsExactly("do", "settle");
    answer("pay", PENDING);

    pass(Duration.ofDays(4));
    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);
  }

  @Test
  void aLaterAnswerThatFollowsAnOperatorsAnswerIsAConflict() {
    start(STEPS, Map.of());
    answer("seat", PENDING);
    var _ =
        desk().steer(saga().id(), new SagaWish(SagaWish.Kind.DONE, "seat", "1"), "ann", "phoned");
    pass(Duration.ofSeconds(1));
    assertThat(asked("pay")).containsExactly("do");

    answer("seat", PENDING + ",\"again\":true");
    answer("seat", PENDING + ",\"again\":true");
    assertThat(fixture.broker.statistics()).containsEntry("sagas-conflicts-total", 1L);
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 90})
  void aPendingStepKeepsTheLimitThatItsDefinitionNames(int minutes) {
    startWithin(Duration.ofMinutes(minutes));
    fixture.restart();
    answer("seat", PENDING);
    pass(Duration.ofMinutes(minutes + 1L));

    assertThat(asked("seat")).containsExactly("do", "undo");
  }

  @Test
  void twoDatabasesBehindOneStepNameAreReportedForAnHour() {
    start(STEPS, Map.of());
    answer("seat", "\"done\":1,\"service\":\"a\",\"serviceName\":\"bank\"");
    answer("seat", "\"done\":1,\"service\":\"a\",\"serviceName\":\"renamed bank\"");
    answer("pay", "\"done\":1,\"service\":\"b\"");
    assertThat(desk().sharedSteps()).isEmpty();

    answer("seat", "\"done\":1,\"service\":\"b\",\"serviceName\":\"shop\"");
    assertThat(desk().sharedSteps())
        .containsExactly(new SagaDesk.SharedStep("seat", List.of("renamed bank", "shop")));
    assertThat(fixture.broker.statistics())
        .as("the service may have moved to another database")
        .containsEntry("sagas-steps-alternating", 0L);
    answer("seat", "\"done\":1,\"service\":\"a\"");
    assertThat(fixture.broker.statistics()).containsEntry("sagas-steps-alternating", 1L);
    pass(Duration.ofMinutes(6));
    assertThat(fixture.broker.statistics()).containsEntry("sagas-steps-alternating", 0L);
    pass(Duration.ofMinutes(55));
    assertThat(desk().sharedSteps()).isEmpty();
  }

  @Test
  void theEndIsSentOnceHoweverOftenTheStartIsRepeated() {
    start(STEPS, DETAILED);
    start(STEPS, DETAILED);
    done("seat", "pay", "mail");
    String end =
        """
        {"saga":"trip","key":"k","complete":true,"step":"","reason":"",\
        "answers":{"seat":"seat","pay":"pay","mail":"mail"},"tooLarge":[]\
        """;
    start(STEPS, Map.of());
    fixture.restart();
    start(STEPS, DETAILED);

    assertThat(messages("trip-ended")).map(SampleMessages::textOf).containsExactly(end + "}");
    assertThat(asked("seat")).containsExactly("do");
    assertThat(desk().report("trip", "k", Duration.ofSeconds(20)).orElseThrow().json())
        .contains("\"status\":\"complete\"", "\"end\":" + end);
  }

  @ParameterizedTest
  @CsvSource({
    "seat, refusal, REFUSED",
    "seat, timeout, TIMED_OUT",
    "seat, cancellation, CANCELLED",
    "seat, operator, CANCELLED",
    "seat, timeout cancellation, TIMED_OUT",
    "pay, refusal, REFUSED",
    "pay, timeout refusal, TIMED_OUT",
    "pay, cancellation refusal, CANCELLED",
    "pay, operator refusal, CANCELLED",
    "pay, timeout cancellation refusal, TIMED_OUT"
  })
  void theFirstEventIsTheCauseOfTheEnd(String step, String events, String cause) {
    start(STEPS, Map.of());
    if (step.equals("pay")) {
      done("seat");
    }
    for (String event : events.split(" ", -1)) {
      switch (event) {
        case "refusal" -> answer(step, "\"refused\":\"cancelled: by the bank\"");
        case "timeout" -> pass(Duration.ofMinutes(61));
        case "cancellation" -> cancel();
        default -> desk().steer(saga().id(), SagaWish.of(SagaWish.Kind.TURN_BACK), "ann", "why");
      }
      fixture.restart();
    }
    if (asked("seat").contains("undo")) {
      done("seat");
    }

    assertThat(last("trip-ended")).endsWith(",\"cause\":\"" + cause + "\"}");
  }

  @Test
  void aCancellationBeforeThePivotUndoesEveryStepThatWasSent() {
    assertThat(cancel()).isEqualTo(Cancellation.NOT_FOUND);
    assertThat(desk().report("trip", "k", Duration.ZERO)).isEmpty();
    start(STEPS, DETAILED);
    assertThat(codeOf(() -> desk().cancel("trip", "k", " ")))
        .isEqualTo(ErrorCode.INVALID_PARAMETER);

    assertThat(List.of(cancel(), cancel())).containsOnly(Cancellation.ACCEPTED);
    assertThat(asked("seat")).containsExactly("do", "undo");
    done("seat");
    assertThat(last("trip-ended")).contains("\"reason\":\"cancelled: no time\"");
    assertThat(cancel()).isEqualTo(Cancellation.ACCEPTED);
    assertThat(
            fixture.storage.tables().scan(StoredAuditLog.TABLE, Bytes.EMPTY, Optional.empty(), 9))
        .singleElement()
        .satisfies(it -> assertThat(it.value().asUtf8()).contains("saga.cancel", "no time"));
  }

  private void sendCancellation() {
    fixture.send(SagaDesk.TOPIC, CANCELLATION);
  }

  @Test
  void aCancellationMessageActsLikeTheRequest() {
    start(STEPS, DETAILED);

    sendCancellation();
    sendCancellation();
    done("seat");
    sendCancellation();

    assertThat(asked("seat")).containsExactly("do", "undo");
    assertThat(messages("trip-ended"))
        .map(SampleMessages::textOf)
        .singleElement()
        .asString()
        .contains("\"reason\":\"cancelled: no time\",\"cause\":\"CANCELLED\"");
    assertThat(
            fixture.storage.tables().scan(StoredAuditLog.TABLE, Bytes.EMPTY, Optional.empty(), 9))
        .singleElement()
        .satisfies(it -> assertThat(it.value().asUtf8()).contains("saga.cancel", "no time"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"cancel\":\" \"", "\"cancel\":null", "\"cancel\":\"no\",\"steps\":[]"})
  void aMalformedCancellationIsRefused(String members) {
    assertThat(
            codeOf(() ->
                fixture.send(SagaDesk.TOPIC, "{\"saga\":\"trip\",\"key\":\"k\"," + members + "}")))
        .isEqualTo(ErrorCode.MESSAGE_ILLEGAL);
  }

  @Test
  void aCancellationWaitsForItsStart() {
    sendCancellation();
    fixture.restart();
    pass(Duration.ofDays(6));
    assertThat(desk().report("trip", "k", Duration.ZERO)).isEmpty();
    assertThat(cancel()).isEqualTo(Cancellation.NOT_FOUND);
    assertThat(messages("trip-ended")).isEmpty();

    start(STEPS, DETAILED);
    start(STEPS, DETAILED);
    assertThat(last("seat")).contains("\"earlier\":\"none\"");
    answer("seat", "\"refused\":\"closed\"");

    assertThat(asked("seat")).containsExactly("settle");
    assertThat(asked("pay")).isEmpty();
    assertThat(messages("trip-ended")).hasSize(1);
    assertThat(saga().cause()).isEqualTo("seat: cancelled: no time");
    assertThat(fixture.broker.statistics())
        .containsEntry("sagas-started-total", 1L)
        .containsEntry("sagas-undone-total", 1L)
        .containsEntry("sagas-conflicts-total", 0L);
    assertThat(fixture.storage.tables().scan("saga-list", Bytes.EMPTY, Optional.empty(), 9))
        .hasSize(1);
  }

  @Test
  void aCancellationWithoutAStartExpires() {
    sendCancellation();
    fixture.time.advance(Duration.ofDays(8));
    fixture.pass(Duration.ofMinutes(2));

    start(STEPS, DETAILED);

    assertThat(asked("seat")).containsExactly("do");
  }

  @Test
  void aPivotIsNotSentIfItsCancellationArrivesWithTheStart() {
    String start =
        """
        {"saga":"trip","key":"k","steps":[{"name":"pay","command":2,"pivot":true}]}\
        """;
    OutboxLease lease = new OutboxLease("shop", 1, "a");
    BrokerFixture.get(fixture.broker.outboxes().claim(lease));

    BrokerFixture.get(
        fixture
            .broker
            .outboxes()
            .append(
                new OutboxBatch(
                    lease,
                    1,
                    Bytes.utf8("batch"),
                    Stream.of(start, CANCELLATION)
                        .map(it -> Requests.to(SagaDesk.TOPIC).body(it).build())
                        .toList())));

    assertThat(saga().status()).isEqualTo(SagaStatus.RUNNING);
    assertThat(asked("pay")).containsExactly("settle");
  }

  @Test
  void thePivotDecidesACancellationThatArrivesDuringIt() {
    start(STEPS, DETAILED);
    done("seat");
    assertThat(List.of(cancel(), cancel())).containsOnly(Cancellation.UNDECIDED);
    assertThat(asked("pay")).containsExactly("do", "settle");

    answer("pay", "\"refused\":\"closed\"");
    assertThat(saga().cause()).isEqualTo("pay: cancelled: no time");
  }

  @Test
  void aCancellationAfterThePivotChangesNothing() {
    start(STEPS, DETAILED);
    done("seat", "pay");
    assertThat(cancel()).isEqualTo(Cancellation.TOO_LATE);
    done("mail");

    assertThat(cancel()).isEqualTo(Cancellation.TOO_LATE);
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  /** A restart with another wall clock is also what a takeover by another server looks like. */
  @ParameterizedTest
  @ValueSource(longs = {9, -9, 14_400, -14_400})
  void aWrongWallClockDoesNotMoveATimeLimit(long wrongMinutes) {
    startWithin(Duration.ofHours(5));
    pass(Duration.ofHours(1));
    moveWallClock(Duration.ofMinutes(wrongMinutes));
    pass(Duration.ofHours(1));
    fixture.broker.close();
    moveWallClock(Duration.ofMinutes(wrongMinutes));
    fixture.restart();

    pass(Duration.ofMinutes(179));
    assertThat(saga().status()).isEqualTo(SagaStatus.RUNNING);
    pass(Duration.ofMinutes(2));
    assertThat(saga().status()).isEqualTo(SagaStatus.TURNING_BACK);
  }

  @Test
  void aWallClockThatIsSetBackNeitherDelaysRetriesNorForgetsKeys() {
    start(STEPS, DETAILED);
    answer("seat", "\"failed\":\"busy\"");
    moveWallClock(Duration.ofDays(-10));
    pass(Duration.ofSeconds(1));
    assertThat(asked("seat")).hasSize(2);

    done("seat", "pay", "mail");
    fixture.pass(Duration.ofMinutes(3));
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void theTimersOfAStoreWithoutASagaClockContinueOnTheWallClock() {
    startWithin(Duration.ofHours(5));
    fixture.broker.close();
    Bytes key = Bytes.utf8("progress");
    byte[] row = fixture.storage.tables().get("saga-engine", key).orElseThrow().value().toArray();
    Bytes firstRelease = Bytes.wrap(Arrays.copyOf(row, row.length - Long.BYTES));
    BrokerFixture.get(
        fixture.storage.write(WriteBatch.of(new Mutation.Put("saga-engine", key, firstRelease))));
    fixture.time.advance(Duration.ofHours(2));
    fixture.restart();

    pass(Duration.ofMinutes(179));
    assertThat(asked("seat")).containsExactly("do");
    pass(Duration.ofMinutes(2));
    assertThat(asked("seat")).containsExactly("do", "undo");
  }
}
