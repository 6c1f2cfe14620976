package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionPolicy;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Verifies recovery from process crashes. A child JVM writes and is killed with SIGKILL at a random
 * moment, sometimes during recovery. The store is then opened and compared with the child's report:
 * no acknowledged write is lost or moved, no undecided message is visible, no decision is reversed,
 * every batch is atomic, and every message that a reader has seen is still present. {@code
 * escrowmq.crash.rounds} sets the number of kills on one directory (8 by default). {@code
 * escrowmq.seed} reproduces the batches, but not the moment of the kill.
 */
@Tag("child-process")
public abstract class CrashContract extends StorageContract {

  private static final int ROUNDS = Integer.getInteger("escrowmq.crash.rounds", 8);
  private static final int MAX_RUN_TIME_MS = 700;
  private static final int MAX_RECOVERY_TIME_MS = 150;

  private final CrashLedger ledger = new CrashLedger();

  @Test
  void whatWasAcknowledgedSurvivesKills() throws IOException {
    kill(Durability.DURABLE, ROUNDS);
  }

  /**
   * Writes that were acknowledged without a sync must survive a kill of the process, because the
   * operating system keeps them in its page cache.
   */
  @Test
  void whatWasOnlyWrittenSurvivesKills() throws IOException {
    kill(Durability.WRITTEN, (ROUNDS + 4) / 5);
  }

  private void kill(Durability durability, int rounds) throws IOException {
    long seed = Seeds.seed("CrashContract " + durability);
    Random random = new Random(seed);
    Path crashed = scratch("crashed");
    Path notes = Files.createDirectories(scratch("notes"));
    int acknowledged = 0;
    for (int round = 0; round < (engine().persistent() ? rounds : 1); round++) {
      CrashRun.ChildParameters childParameters =
          new CrashRun.ChildParameters(
              engine(), crashed, notes, durability, Map.of(), seed, round, ledger.heldIds());
      CrashReport report = runAndKill(childParameters, random);
      acknowledged += report.acknowledgedBatches();
      try (StorageFixture reopened = fixture(engine(), crashed, durability)) {
        check(reopened.open(), report, childParameters);
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "seed " + seed + ", round " + round + ", directory " + crashed + ": " + e.getMessage(),
            e);
      }
    }
    assertThat(acknowledged).as("acknowledged batches").isPositive();
    System.out.printf(
        "CrashContract %s: %d batches acknowledged, %d messages visible%n",
        durability, acknowledged, ledger.visibleMessages());
  }

  private static CrashReport runAndKill(CrashRun.ChildParameters childParameters, Random random)
      throws IOException {
    boolean duringRecovery = childParameters.round() % 4 == 3;
    if (duringRecovery) {
      return CrashRun.start(childParameters).killAfterOpening(random.nextInt(MAX_RECOVERY_TIME_MS));
    }
    return CrashRun.start(childParameters).killAfterReady(100 + random.nextInt(MAX_RUN_TIME_MS));
  }

  private void check(
      Storage storage, CrashReport report, CrashRun.ChildParameters childParameters) {
    if (!engine().persistent()) {
      for (QueueId queue : CrashPlan.QUEUES) {
        assertThat(storage.log().bounds(queue)).isEqualTo(QueueBounds.EMPTY);
      }
      return;
    }
    ledger.check(storage, report, CrashRun.THREADS, childParameters::plan);
    assertThat(CrashLedger.verifyWritable(storage, "after-the-crash"))
        .isEqualTo(childParameters.round());
  }

  /**
   * Returns a fixture with the settings of a {@link CrashChild} and a clock that is not behind the
   * child's clock.
   */
  static StorageFixture fixture(EngineUnderTest engine, Path directory, Durability durability) {
    StorageFixture fixture =
        new StorageFixture(engine, directory)
            .settings(settings ->
                settings
                    .withDurability(durability)
                    .withRetention(new RetentionPolicy(Duration.ofDays(36_500), Long.MAX_VALUE)));
    fixture.time().stepWallTo(TimeSource.system().nowMs());
    return fixture;
  }

  /** An engine that is opened with modified options. */
  record ReconfiguredEngine(EngineUnderTest engine, Consumer<Map<String, String>> change)
      implements EngineUnderTest {

    @Override
    public StorageProvider provider() {
      return engine.provider();
    }

    @Override
    public Map<String, String> options(Path directory) {
      Map<String, String> options = new HashMap<>(engine.options(directory));
      change.accept(options);
      return options;
    }
  }
}
