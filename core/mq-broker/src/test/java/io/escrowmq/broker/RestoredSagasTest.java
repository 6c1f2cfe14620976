package io.escrowmq.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.sagas.SagaDesk;
import io.escrowmq.spi.protocol.sagas.SagaEntry;
import io.escrowmq.spi.protocol.sagas.SagaStatus;
import io.escrowmq.spi.protocol.sagas.SagaWish;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sagas after a rewind of the store. The test plays services whose databases stay intact. */
final class RestoredSagasTest {
  private static final String DEBIT = "{\"name\":\"debit\",\"command\":1}";
  private static final String FEE = "{\"name\":\"fee\",\"command\":1}";
  private static final String PARALLEL_FEE = "{\"name\":\"fee\",\"command\":1,\"together\":true}";
  private static final String CREDIT = "{\"name\":\"credit\",\"command\":1,\"pivot\":true}";
  private static final String COMPOSED_DEBIT = "{\"name\":\"debit\",\"compose\":true}";
  private static final String DERIVED_ID = "F0DE21ED" + "0".repeat(24);
  private static final Pattern TOKEN = Pattern.compile("\"token\":(\"[^\"]+\")");
  private static final String[] ALL = {"debit", "fee", "credit"};

  private final RestorableBroker site =
      new RestorableBroker(
          "site", BrokerSettings.DEFAULT, "debit", "fee", "credit", "pay-ended", "pay-compose");
  private long bornMs = site.time.nowMs();
  private String startId = "START";

  /** Each service's row: true if the step is done, and false if it is closed. */
  private final Map<String, Boolean> rows = new HashMap<>();

  private final Map<String, Integer> offsets = new HashMap<>();

  private record Backup(Storage store, Map<String, Integer> offsets) {}

  @AfterEach
  void close() {
    site.close();
  }

  private void start(String... steps) {
    String body = "{\"saga\":\"pay\",\"key\":\"k\",\"steps\":[" + String.join(",", steps) + "]}";
    BrokerFixture.get(
        site.broker
            .sending()
            .send(
                new SendRequestBuilder(SagaDesk.TOPIC)
                    .sender("bank", "", BrokerFixture.ADDRESS, bornMs)
                    .contents(
                        MessageProperties.set("", MessageProperties.UNIQUE_KEY, startId),
                        ByteBuffer.wrap(body.getBytes(StandardCharsets.UTF_8)))
                    .build()));
  }

  /** Runs the services until they have answered all commands. */
  private void serve(String... steps) {
    for (String step : steps) {
      List<Message> commands = site.messages(step);
      int offset = offsets.getOrDefault(step, 0);
      if (offset < commands.size()) {
        offsets.put(step, offset + 1);
        reply(commands.get(offset), execute(step, commands.get(offset).tags().orElseThrow()));
        serve(steps);
      }
    }
  }

  private String execute(String step, String action) {
    if (action.equals("undo")) {
      rows.put(step, false);
      return "\"done\":null";
    }
    return rows.computeIfAbsent(step, _ -> action.equals("do"))
        ? "\"done\":1"
        : "\"refused\":\"closed\"";
  }

  private void reply(Message command, String members) {
    String token =
        TOKEN.matcher(SampleMessages.textOf(command)).results().findFirst().orElseThrow().group(1);
    site.send(SagaDesk.TOPIC, "{\"token\":" + token + "," + members + "}");
  }

  private List<String> booked() {
    return rows.keySet().stream().filter(rows::get).sorted().toList();
  }

  private Backup backUp() {
    return new Backup(site.backup(), Map.copyOf(offsets));
  }

  private void restore(Backup backup) {
    site.restore(backup.store());
    offsets.clear();
    offsets.putAll(backup.offsets());
  }

  private void pass(Duration time) {
    site.time.advance(time);
    site.scheduler.advance(Duration.ofSeconds(2));
  }

  private SagaDesk desk() {
    return site.broker.operations().sagaAdmin();
  }

  private SagaEntry saga() {
    return desk()
        .list(new SagaDesk.Query(Set.of(SagaStatus.values()), "pay", "k", 1, Optional.empty()))
        .entries()
        .getFirst();
  }

  private SagaDesk.Verdict steer(SagaWish wish) {
    return desk().steer(saga().id(), wish, "ann", "test");
  }

  private Backup refundDuringTheFeesOutage() {
    start(DEBIT, PARALLEL_FEE, CREDIT);
    serve("debit");
    Backup backup = backUp();
    pass(Duration.ofHours(2));
    serve("debit");
    assertThat(booked()).isEmpty();
    return backup;
  }

  @Test
  void aSagaThatWasRefundedAfterATimeoutIsNotCredited() {
    restore(refundDuringTheFeesOutage());
    serve(ALL);

    assertThat(booked()).isEmpty();
    assertThat(saga().status()).isEqualTo(SagaStatus.UNDONE);
  }

  @Test
  void aRewindThatAClientProvesCountsTooAndSurvivesARestart() {
    Backup backup = refundDuringTheFeesOutage();
    site.startOn(backup.store());
    offsets.putAll(backup.offsets());
    var _ =
        site.broker
            .recovery()
            .open(RecoveryKind.BROKER_REWOUND, "", "relay", bornMs, site.time.nowMs());
    pass(Duration.ZERO);
    site.restart();
    serve(ALL);

    assertThat(booked()).isEmpty();
  }

  @Test
  void aSecondRewindCountsAlthoughItsReportsJoinTheFirstEvent() {
    long idleSinceMs = bornMs;
    restore(backUp());
    pass(Duration.ofMinutes(1));
    bornMs = site.time.nowMs();
    Backup backup = refundDuringTheFeesOutage();
    site.startOn(backup.store());
    offsets.putAll(backup.offsets());
    long nowMs = site.time.nowMs();
    var _ =
        site.broker.recovery().open(RecoveryKind.BROKER_REWOUND, "", "idle", idleSinceMs, nowMs);
    pass(Duration.ZERO);
    var _ = site.broker.recovery().open(RecoveryKind.BROKER_REWOUND, "", "busy", bornMs, nowMs);
    pass(Duration.ZERO);
    serve(ALL);

    assertThat(site.broker.recovery().events().list()).hasSize(1);
    assertThat(booked()).isEmpty();
  }

  @Test
  void aRecheckCarriesTheAnswerSoThatAServiceWithoutTheRowFails() {
    start(DEBIT, FEE, CREDIT);
    serve("debit");
    restore(backUp());
    serve(ALL);

    assertThat(site.bodies("debit"))
        .satisfiesExactly(
            first -> assertThat(first).doesNotContain("\"answer\""),
            recheck -> assertThat(recheck).contains("\"action\":\"do\"", "\"answer\":1"));
  }

  @Test
  void anOldReplyDoesNotPassForTheRecheck() {
    start(DEBIT, FEE, CREDIT);
    serve("debit");
    Backup backup = backUp();
    Message fee = site.messages("fee").getFirst();
    var _ = execute("fee", "do");
    var _ = steer(SagaWish.of(SagaWish.Kind.TURN_BACK));
    serve(ALL);
    restore(backup);

    reply(fee, "\"done\":1");
    reply(fee, "\"done\":1");
    assertThat(site.messages("debit")).hasSize(1);
    serve(ALL);

    assertThat(booked()).isEmpty();
    assertThat(site.messages("pay-ended"))
        .singleElement()
        .satisfies(it -> assertThat(it.tags()).contains("undone"));
  }

  private void assertWaitsForTheFeesService() {
    pass(Duration.ofHours(2));
    serve("debit", "credit");
    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);
    assertThat(desk().cancel("pay", "k", "too slow")).isEqualTo(SagaDesk.Cancellation.UNDECIDED);
    serve(ALL);
    assertThat(booked()).containsExactly("credit", "debit", "fee");
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aCompletedSagaIsNotUndoneByATimeout() {
    start(DEBIT, FEE, CREDIT);
    serve("debit");
    Backup backup = backUp();
    serve(ALL);
    restore(backup);

    assertWaitsForTheFeesService();
  }

  @Test
  void aCompletedSagaWhoseStartIsResentIsNotUndoneByATimeout() {
    Backup backup = backUp();
    start(DEBIT, FEE, CREDIT);
    serve(ALL);
    restore(backup);
    pass(Duration.ofMinutes(1));
    start(DEBIT, FEE, CREDIT);
    serve("debit");

    assertWaitsForTheFeesService();
  }

  @Test
  void aCompletedSagaThatAListenerStartsAgainIsNotUndoneByATimeout() {
    startId = DERIVED_ID;
    Backup backup = backUp();
    start(DEBIT, FEE, CREDIT);
    serve(ALL);
    restore(backup);
    pass(Duration.ofHours(23));
    bornMs = site.time.nowMs();
    start(DEBIT, FEE, CREDIT);
    serve("debit");

    assertWaitsForTheFeesService();
  }

  @Test
  void aSagaThatAListenerStartsADayAfterTheRewindTimesOutAsUsual() {
    startId = DERIVED_ID;
    restore(backUp());
    pass(Duration.ofHours(25));

    assertANewSagaTimesOut();
  }

  /** Completes a saga, and restores a backup in which only its debit is done. */
  private void restoreCompletedSagaAfter(Duration time) {
    start(DEBIT, FEE, CREDIT);
    serve("debit");
    Backup backup = backUp();
    serve(ALL);
    pass(time);
    restore(backup);
    serve(ALL);
  }

  @Test
  void aSagaOfLessThanADayIsRecheckedWithoutAnOperator() {
    restoreCompletedSagaAfter(Duration.ofHours(23));

    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aStepWhoseRowMayBeCleanedIsRecheckedOnlyByAnOperator() {
    restoreCompletedSagaAfter(Duration.ofHours(25));
    site.restart();
    pass(Duration.ofHours(2));

    assertThat(site.messages("debit")).hasSize(1);
    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);
    for (int retries = 0; retries < 2; retries++) {
      var _ = steer(SagaWish.of(SagaWish.Kind.RETRY));
      serve(ALL);
    }
    assertThat(site.messages("debit")).hasSize(2);
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void anOperatorCanAnswerForAStepWhoseRowIsCleaned() {
    restoreCompletedSagaAfter(Duration.ofHours(25));

    var _ = steer(new SagaWish(SagaWish.Kind.DONE, "fee", "1"));
    var _ = steer(new SagaWish(SagaWish.Kind.DONE, "debit", "1"));
    serve(ALL);

    assertThat(site.messages("debit")).hasSize(1);
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  /** Java libraries up to 1.1.0 refuse when an attempt with the last permitted number fails. */
  @Test
  void aRecheckIsNoNumberedAttemptAndIsRepeatedAfterAFailure() {
    start(DEBIT, CREDIT);
    serve("debit");
    restore(backUp());
    serve("credit");
    reply(site.messages("debit").getLast(), "\"failed\":\"no connection\"");
    pass(Duration.ofMinutes(1));

    assertThat(site.bodies("debit"))
        .extracting(body -> body.contains("\"attempt\""))
        .containsExactly(true, false, false);
    serve(ALL);
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void aCancellationUndoesARestoredSagaUnlessItHadCompleted(boolean hasPivot, boolean completed) {
    start(DEBIT, FEE, hasPivot ? CREDIT : CREDIT.replace(",\"pivot\":true", ""));
    Backup backup = backUp();
    serve(completed ? ALL : new String[] {"debit"});
    restore(backup);

    site.send(SagaDesk.TOPIC, "{\"saga\":\"pay\",\"key\":\"k\",\"cancel\":\"no\"}");
    serve(ALL);

    assertThat(site.bodies("credit").getFirst()).contains("\"earlier\":\"unknown\"");
    assertThat(booked()).hasSize(completed ? 3 : 0);
    assertThat(saga().status()).isEqualTo(completed ? SagaStatus.COMPLETE : SagaStatus.UNDONE);
  }

  @Test
  void anOperatorCanTurnBackAParkedSaga() {
    start(DEBIT, FEE, CREDIT);
    serve("debit");
    restore(backUp());
    assertThat(desk().cancel("pay", "k", "too slow")).isEqualTo(SagaDesk.Cancellation.UNDECIDED);
    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);

    var _ = steer(SagaWish.of(SagaWish.Kind.TURN_BACK));
    serve(ALL);

    assertThat(booked()).isEmpty();
  }

  /** Answers the latest compose request, and runs the services. */
  private void compose(String step, String command) {
    Message request =
        site.messages("pay-compose").stream()
            .filter(it -> SampleMessages.textOf(it).contains("\"step\":\"" + step))
            .toList()
            .getLast();
    reply(request, "\"done\":" + command + ",\"step\":\"" + step + "\"");
    serve(ALL);
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 1", "true, null"})
  void aSagaThatWasUndoneWhileItsFirstCommandWasComposedKeepsItsEnd(
      boolean losesStart, String command) {
    Backup beforeStart = backUp();
    start(COMPOSED_DEBIT, CREDIT);
    Backup backup = losesStart ? beforeStart : backUp();
    pass(Duration.ofHours(2));
    Message undone = site.messages("pay-ended").getFirst();

    restore(backup);
    start(COMPOSED_DEBIT, CREDIT);
    compose("debit", command);
    site.restart();
    compose("debit", command);

    assertThat(booked()).isEmpty();
    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);
    var _ = steer(SagaWish.of(SagaWish.Kind.TURN_BACK));
    assertThat(site.messages("pay-ended"))
        .map(Message::uniqueKey)
        .containsExactly(undone.uniqueKey());
  }

  @ParameterizedTest
  @CsvSource({"1, 3", "null, 2"})
  void oneRetryContinuesASagaThatIsParkedAtItsFirstCommand(String command, int bookings) {
    start(COMPOSED_DEBIT, COMPOSED_DEBIT.replace("debit", "fee"), CREDIT);
    restore(backUp());
    compose("debit", command);
    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);

    var _ = steer(SagaWish.of(SagaWish.Kind.RETRY));
    site.restart();
    compose("debit", command);
    compose("fee", "1");

    assertThat(booked()).hasSize(bookings);
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aComposedCommandBehindAStepWithARowNeedsNoOperator() {
    start(FEE, COMPOSED_DEBIT, CREDIT);
    restore(backUp());
    serve(ALL);

    compose("debit", "1");

    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aRefundBehindADonePivotWaitsForAnOperator() {
    start(DEBIT, CREDIT);
    serve("debit");
    Backup backup = backUp();
    pass(Duration.ofHours(2));
    var _ = steer(new SagaWish(SagaWish.Kind.REFUSED, "credit", ""));
    serve("debit");
    restore(backup);
    serve(ALL);

    assertThat(saga().status()).isEqualTo(SagaStatus.PARKED);
    assertThat(site.messages("pay-ended")).isEmpty();
    assertThat(steer(new SagaWish(SagaWish.Kind.REFUSED, "debit", "")))
        .isInstanceOf(SagaDesk.Verdict.Refused.class);
    var _ = steer(new SagaWish(SagaWish.Kind.DONE, "debit", "1"));
    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aLostDeferredReplyIsRequestedAgain() {
    start(DEBIT, CREDIT);
    reply(site.messages("debit").getFirst(), "\"pending\":true");
    offsets.put("debit", 1);
    restore(backUp());
    rows.put("debit", true);

    pass(Duration.ZERO);
    serve(ALL);

    assertThat(saga().status()).isEqualTo(SagaStatus.COMPLETE);
  }

  @Test
  void aSagaThatStartsAfterTheRewindTimesOutAsUsual() {
    restore(backUp());
    pass(Duration.ZERO);

    assertANewSagaTimesOut();
  }

  private void assertANewSagaTimesOut() {
    bornMs = site.time.nowMs();
    start(DEBIT, FEE);
    serve("debit");
    pass(Duration.ofHours(2));

    assertThat(site.messages("debit")).hasSize(1);
    assertThat(saga().status()).isEqualTo(SagaStatus.TURNING_BACK);
  }
}
