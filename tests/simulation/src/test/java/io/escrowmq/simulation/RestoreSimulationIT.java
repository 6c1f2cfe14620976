package io.escrowmq.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.simulation.cluster.ClusterRun;
import io.escrowmq.simulation.cluster.RestoreConfiguration;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Listening;
import io.escrowmq.simulation.cluster.RestoreConfiguration.Safeguard;
import io.escrowmq.simulation.cluster.RestoreStep;
import io.escrowmq.simulation.cluster.RestoreStep.Kind;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs fixed scenarios. {@code ./mq test --simulate --restores} runs new ones. */
class RestoreSimulationIT {
  private static final int SENDER = 0;
  private static final int MIDDLE = 1;
  private static final int HOME_DATABASE = 0;
  private static final int SECOND_DATABASE = 2;

  @Test
  void everyStoreIsRestoredAndCopiedWithoutALoss() {
    ScenarioRunner.Result result =
        ScenarioRunner.run(duringTransfers(Kind.restoresAndCopies(), Set.of()));

    result
        .failure()
        .ifPresent(it -> {
          throw new AssertionError(it.report(), it.cause());
        });
    assertThat(result.history().counts().keySet())
        .containsAll(Stream.of(RecoveryKind.values()).map(Enum::name).toList());
  }

  @Test
  void aListenerThatReportsItsProgressReplaysEachKeyInOrder() {
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 0, 6, 0),
            new RestoreStep(Kind.TRANSFER, 0, 6, 12_000),
            new RestoreStep(Kind.RESTORE_RECEIVER, 0, 1, 0),
            new RestoreStep(Kind.TRANSFER, 0, 6, 0));

    ScenarioRunner.Result result =
        ScenarioRunner.run(
            new RestoreScenario(1, configuration(Listening.KEYED_PULL, Set.of()), steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
    assertThat(result.history().counts()).containsKeys("session-ended", "retried", "late");
  }

  @Test
  void theCheckpointOfAReceiverRevealsALostSite() {
    // Pops present no offsets, and the official consumer's offsets are not checked.
    RestoreConfiguration configuration =
        configuration(Listening.POP, Set.of(Safeguard.OFFSET_CHECK));
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 0, 4, 10_000),
            new RestoreStep(Kind.RESTORE_MIDDLE, 0, 1, 0),
            new RestoreStep(Kind.LOSE_SITE, 0, 1, 0),
            new RestoreStep(Kind.RESTART_INSTANCE, 1, 1, 0));

    ScenarioRunner.Result result = ScenarioRunner.run(new RestoreScenario(1, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
    assertThat(result.history().counts()).containsKey(RecoveryKind.BROKER_REWOUND.name());
  }

  @Test
  void aStagingCopyTakesNoTransferAfterARelaysFirstRequestHasTimedOut() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(2, 1),
            2,
            Listening.UNORDERED_PULL,
            false,
            false,
            Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 66, 4, 67),
            new RestoreStep(Kind.COPY_BROKER, 157, 6, 2_168));

    // This seed delays the first request of the sender's relay beyond the warm-up.
    ScenarioRunner.Result result =
        ScenarioRunner.run(new RestoreScenario(70_420_387, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Test
  void aShardThatOpensOnAFailingStoreIssuesOnlyCheckpointsThatCanBeReplayed() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(3, 3), 2, Listening.POP, false, false, Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 203, 1, 20_899),
            new RestoreStep(Kind.TRANSFER, 196, 4, 1_616),
            new RestoreStep(Kind.TRANSFER, 32, 5, 1_559),
            new RestoreStep(Kind.PAUSE_SERVER, 131, 4, 1_770),
            new RestoreStep(Kind.TRANSFER, 166, 6, 191),
            new RestoreStep(Kind.FAIL_STORE, 43, 6, 2_169),
            new RestoreStep(Kind.RESTORE_RECEIVER, 171, 4, 2_826),
            new RestoreStep(Kind.BACK_UP, 48, 3, 2_109),
            new RestoreStep(Kind.BACK_UP, 106, 2, 2_529),
            new RestoreStep(Kind.TRANSFER, 112, 6, 2_689),
            new RestoreStep(Kind.RESTORE_MIDDLE, 213, 4, 315));

    // With this seed, a listener asks for a checkpoint before the new incarnation is stored.
    ScenarioRunner.Result result =
        ScenarioRunner.run(new RestoreScenario(1_684_491_565, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Test
  void aSendersReturnToItsOriginalDatabaseReportsNoRewindOfAReceiver() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(3, 3), 2, Listening.POP, false, false, Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.LOSE_SITE, 189, 5, 179),
            new RestoreStep(Kind.TRANSFER, 103, 3, 5_510),
            new RestoreStep(Kind.TRANSFER, 190, 5, 28),
            new RestoreStep(Kind.COPY_BROKER, 206, 6, 510),
            new RestoreStep(Kind.COPY_SENDER, 204, 5, 61),
            new RestoreStep(Kind.BACK_UP, 206, 1, 87),
            new RestoreStep(Kind.COPY_BROKER, 64, 6, 2_635));

    // With this seed, the copy repeats a message, whose first delivery is omitted and then due.
    ScenarioRunner.Result result =
        ScenarioRunner.run(new RestoreScenario(1_684_492_573, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Test
  void aRestoreOfBalancedBooksAddsOnlyTheCreditsThatAnOperatorReleases() {
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 0, 4, 6_000),
            new RestoreStep(Kind.STOP_SERVICE, SENDER, 1, 0),
            new RestoreStep(Kind.RESTORE_SENDER, 0, 1, 0),
            new RestoreStep(Kind.RESTORE_MIDDLE, 0, 1, 20_000),
            new RestoreStep(Kind.START_SERVICE, SENDER, 1, 20_000),
            new RestoreStep(Kind.RELEASE_HELD, 1, 1, 0),
            new RestoreStep(Kind.DISCARD_HELD, 1, 2, 0));

    ScenarioRunner.Result result =
        ScenarioRunner.run(
            new RestoreScenario(1, configuration(Listening.ORDERED_PULL, Set.of()), steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
    // Four transfers on two hops before the restore, and the released one at the middle service.
    assertThat(result.history().counts())
        .containsEntry("delivered", 4 * 2 + 1)
        .containsKeys("RELEASE", "DISCARD");
  }

  @Test
  void eachOfTwoDatabasesIsRestoredAlone() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(2, 2, true), 1, Listening.POP, false, false, Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 0, 4, 0),
            new RestoreStep(Kind.ADD_DATABASE_SHARD, 0, 1, 10_000),
            new RestoreStep(Kind.BACK_UP, 0, 1, 0),
            new RestoreStep(Kind.REVOKE_USER, 0, 1, 0),
            new RestoreStep(Kind.RESIZE_TOPIC, SENDER, 3, 2_000),
            new RestoreStep(Kind.TRANSFER, 0, 4, 2_000),
            new RestoreStep(Kind.RESTORE_DATABASE, HOME_DATABASE, 1, 12_000),
            new RestoreStep(Kind.TRANSFER, 0, 4, 2_000),
            new RestoreStep(Kind.RESTORE_DATABASE, SECOND_DATABASE, 1, 0));

    ScenarioRunner.Result result = ScenarioRunner.run(new RestoreScenario(1, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
    assertThat(result.history().counts())
        .containsEntry("declared", 2)
        .containsEntry("delivered", 3 * 4 * 2);
  }

  @Test
  void aRestoreToBeforeAShardsFirstOpeningReturnsTheOfficialConsumer() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(1, 1, true), 1, Listening.POP, false, false, Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.ADD_DATABASE_SHARD, 193, 4, 1_503),
            new RestoreStep(Kind.TRANSFER, 43, 4, 5),
            new RestoreStep(Kind.TRANSFER, 21, 2, 2_858),
            new RestoreStep(Kind.TRANSFER, 27, 5, 1_843),
            new RestoreStep(Kind.RESIZE_TOPIC, 73, 5, 2_152),
            new RestoreStep(Kind.RESTORE_DATABASE, 63, 3, 1_332));

    ScenarioRunner.Result result =
        ScenarioRunner.run(new RestoreScenario(1_357_617_409, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Test
  void aReceiverReturnsWithTheCheckpointOfAShardThatWasCreatedAgain() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(3, 1, true),
            1,
            Listening.UNORDERED_PULL,
            false,
            true,
            Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 142, 5, 161),
            new RestoreStep(Kind.BACK_UP, 193, 3, 2_389),
            new RestoreStep(Kind.ADD_DATABASE_SHARD, 229, 2, 1_372),
            new RestoreStep(Kind.RESTORE_DATABASE, 234, 3, 1_942),
            new RestoreStep(Kind.REVOKE_USER, 15, 2, 19_833),
            new RestoreStep(Kind.BACK_UP, 216, 2, 1_893),
            new RestoreStep(Kind.BACK_UP, 153, 3, 78),
            new RestoreStep(Kind.TRANSFER, 127, 1, 1_125),
            new RestoreStep(Kind.TRANSFER, 52, 1, 1_161),
            new RestoreStep(Kind.RESTORE_RECEIVER, 87, 5, 147));

    // With this seed, the added shard issues a checkpoint before the restore empties the shard.
    ScenarioRunner.Result result =
        ScenarioRunner.run(new RestoreScenario(1_225_386_771, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Test
  void aLatePullDoesNotTakeAReleasedMessage() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(2, 2), 2, Listening.UNORDERED_PULL, false, true, Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.TRANSFER, 196, 4, 835),
            new RestoreStep(Kind.TRANSFER, 11, 6, 43),
            new RestoreStep(Kind.TRANSFER, 177, 5, 77),
            new RestoreStep(Kind.TRANSFER, 214, 1, 13),
            new RestoreStep(Kind.TRANSFER, 194, 5, 893),
            new RestoreStep(Kind.BACK_UP, 57, 1, 1_225),
            new RestoreStep(Kind.STOP_SERVICE, 2, 1, 160),
            new RestoreStep(Kind.STOP_SERVICE, 0, 1, 253),
            new RestoreStep(Kind.RESTORE_RECEIVER, 162, 5, 0),
            new RestoreStep(Kind.RESTORE_BROKER, 144, 6, 0),
            new RestoreStep(Kind.RESTORE_SENDER, 116, 1, 0),
            new RestoreStep(Kind.RESTORE_MIDDLE, 52, 1, 0),
            new RestoreStep(Kind.START_SERVICE, 0, 1, 1_642),
            new RestoreStep(Kind.START_SERVICE, 2, 1, 959),
            new RestoreStep(Kind.TRANSFER, 74, 5, 184),
            new RestoreStep(Kind.BACK_UP, 171, 3, 684),
            new RestoreStep(Kind.TRANSFER, 124, 2, 1_664),
            new RestoreStep(Kind.TRANSFER, 48, 4, 175),
            new RestoreStep(Kind.BACK_UP, 134, 6, 60),
            new RestoreStep(Kind.TRANSFER, 168, 2, 1_089),
            new RestoreStep(Kind.RESTORE_SENDER, 121, 6, 0),
            new RestoreStep(Kind.RESTORE_RECEIVER, 97, 5, 0),
            new RestoreStep(Kind.RESTORE_BROKER, 235, 1, 0),
            new RestoreStep(Kind.RESTORE_MIDDLE, 57, 3, 0),
            new RestoreStep(Kind.RELEASE_HELD, 223, 6, 117),
            new RestoreStep(Kind.TRANSFER, 34, 4, 2_598),
            new RestoreStep(Kind.TRANSFER, 80, 4, 112),
            new RestoreStep(Kind.TRANSFER, 0, 4, 222),
            new RestoreStep(Kind.TRANSFER, 103, 1, 7_858),
            new RestoreStep(Kind.BACK_UP, 41, 6, 141),
            new RestoreStep(Kind.TRANSFER, 9, 3, 2_199),
            new RestoreStep(Kind.DISCARD_HELD, 154, 4, 28));

    // With this seed, a pull that has timed out reaches the broker just after the release.
    ScenarioRunner.Result result =
        ScenarioRunner.run(new RestoreScenario(1_225_386_844, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Test
  void aNeighboursRelayKeepsTheSendersBatches() {
    RestoreConfiguration configuration =
        new RestoreConfiguration(
            new ClusterRun.Configuration(1, 1), 1, Listening.POP, false, true, Set.of());
    List<RestoreStep> steps =
        List.of(
            new RestoreStep(Kind.STOP_SERVICE, MIDDLE, 1, 0),
            new RestoreStep(Kind.RESTART_INSTANCE, SENDER, 6, 7_000),
            new RestoreStep(Kind.TRANSFER, 0, 4, 4_000),
            new RestoreStep(Kind.RESTORE_BROKER, 0, 1, 0));

    ScenarioRunner.Result result = ScenarioRunner.run(new RestoreScenario(1, configuration, steps));

    assertThat(result.failure().map(Failure::report)).isEmpty();
  }

  @Tag("campaign")
  @ParameterizedTest
  @CsvSource({
    "KEPT_BATCHES, RESTORE_BROKER, debits were never credited",
    "KEPT_BATCHES, RESTORE_SENDER, credits without a debit are not reported",
    "CHECKPOINTS, RESTORE_RECEIVER, debits were never credited",
    "CHECKPOINTS, COPY_RECEIVER, has taken production",
    "DERIVED_IDS, RESTORE_MIDDLE, was credited twice",
    "OFFSET_CHECK, RESTORE_BROKER, the official consumer has skipped",
    "NEW_CLUSTER_ID, COPY_BROKER, has taken a transfer"
  })
  void theChecksFailWithoutASafeguard(Safeguard safeguard, Kind fault, String symptom) {
    ScenarioRunner.Result with = ScenarioRunner.run(duringTransfers(List.of(fault), Set.of()));
    ScenarioRunner.Result without =
        ScenarioRunner.run(duringTransfers(List.of(fault), Set.of(safeguard)));

    assertThat(with.failure().map(Failure::report)).isEmpty();
    assertThat(without.failure().map(Failure::report).orElse("passed")).contains(symptom);
  }

  @Tag("campaign")
  @Test
  void theSameSeedGivesTheSameHistory() {
    Scenario scenario = duringTransfers(List.of(Kind.values()), Set.of());

    assertThat(ScenarioRunner.run(scenario).history().events())
        .containsExactlyElementsOf(ScenarioRunner.run(scenario).history().events());
  }

  private static RestoreConfiguration configuration(Listening listening, Set<Safeguard> disabled) {
    return new RestoreConfiguration(
        new ClusterRun.Configuration(1, 1), 1, listening, false, false, disabled);
  }

  /** A pause of the middle service makes a restored broker lose undelivered messages. */
  private static Scenario duringTransfers(List<Kind> faults, Set<Safeguard> disabled) {
    // The original's queue locks would keep a pulling copy out, even without checkpoints.
    Listening listening =
        faults.equals(List.of(Kind.COPY_RECEIVER)) ? Listening.POP : Listening.ORDERED_PULL;
    return new RestoreScenario(
        1,
        configuration(listening, disabled),
        faults.stream()
            .flatMap(fault ->
                Stream.of(
                        new RestoreStep(Kind.BACK_UP, 0, 1, 0),
                        new RestoreStep(Kind.TRANSFER, 0, 4, 6_000),
                        new RestoreStep(
                            Kind.PAUSE_INSTANCE, 1, fault == Kind.RESTORE_BROKER ? 2 : 0, 0),
                        new RestoreStep(Kind.TRANSFER, 0, 4, 1_500),
                        new RestoreStep(Kind.TRANSFER, 0, 4, 1_500),
                        new RestoreStep(fault, 0, 6, 11_000),
                        new RestoreStep(Kind.TRANSFER, 0, 6, 14_000))
                    .filter(it -> it.amount() > 0))
            .toList());
  }
}
