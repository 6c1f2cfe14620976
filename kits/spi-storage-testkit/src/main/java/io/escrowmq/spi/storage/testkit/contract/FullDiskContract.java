package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Verifies an engine on a full disk. A child JVM writes to a store on a {@link SmallDisk} that
 * becomes full at a random moment and often has free space again shortly afterwards; then the child
 * is killed. Every batch that the child started must complete in time, even if the store cannot
 * continue. Once the disk has free space, the store must open with all acknowledged data. While the
 * disk is full, the store must either open or fail with an error that names a remedy, but must
 * never report corruption. Half of the stores use the engine's default disk limits, and the others
 * run into the device's own "no space left" error.
 *
 * <p>This suite is for engines with files and is not part of {@link WholeContract}. {@code
 * escrowmq.full.rounds} sets the number of rounds (3 by default). {@code escrowmq.seed} reproduces
 * the batches, but not the timing.
 */
public abstract class FullDiskContract {

  private static final int ROUNDS = Integer.getInteger("escrowmq.full.rounds", 3);
  private static final int CAMPAIGN_ROUNDS = 100;
  private static final int ROUNDS_PER_STORE = 5;
  private static final int MAX_PHASE_MS = 1_200;

  /**
   * How long the child's batches may take to complete: the default timeout of the official clients,
   * plus a margin for a busy machine.
   */
  private static final Duration COMPLETION_TIMEOUT = Duration.ofMinutes(1);

  @TempDir Path scratch;

  private int acknowledged;
  private int visible;
  private int ended;
  private int refusedToOpen;

  protected abstract EngineUnderTest engine();

  @Test
  void fullDisksLoseNothingAndLeaveNobodyWaiting() throws IOException {
    runScenario(ROUNDS);
  }

  @Test
  @Tag("campaign")
  void manyFullDisksLoseNothingAndLeaveNobodyWaiting() throws IOException {
    runScenario(CAMPAIGN_ROUNDS);
  }

  private void runScenario(int rounds) throws IOException {
    long seed = Seeds.seed("FullDiskContract " + engine().provider().id());
    Random random = new Random(seed);
    boolean whole = true;
    for (int first = 0; first < rounds; first += ROUNDS_PER_STORE) {
      Path root = Files.createDirectory(scratch.resolve("disk-" + first));
      boolean limited = first / ROUNDS_PER_STORE % 2 == 1;
      try (SmallDisk disk = SmallDisk.create(root)) {
        whole &= disk.isSeparateFileSystem();
        EngineUnderTest engine = limited ? withDefaultLimits() : engine();
        StoreSetup storeSetup = new StoreSetup(disk, engine, new CrashLedger(), seed);
        for (int round = first; round < Math.min(first + ROUNDS_PER_STORE, rounds); round++) {
          runAndCheck(storeSetup, round, new Random(random.nextLong()));
        }
        visible += storeSetup.ledger().visibleMessages();
      }
    }
    System.out.printf(
        "FullDiskContract %s%s: %d full disks; %d batches acknowledged, %d messages visible, none"
            + " lost, everything answered; %d threads were told that the store cannot go on, %d"
            + " times it did not open while the disk was full; seed %d%n",
        engine().provider().id(),
        whole ? "" : " (database files only)",
        rounds,
        acknowledged,
        visible,
        ended,
        refusedToOpen,
        seed);
  }

  private EngineUnderTest withDefaultLimits() {
    return new CrashContract.ReconfiguredEngine(
        engine(), options -> options.keySet().removeIf(key -> key.startsWith("disk-")));
  }

  private void runAndCheck(StoreSetup storeSetup, int round, Random random) throws IOException {
    Path notes = Files.createDirectories(scratch.resolve("notes"));
    Path pause = notes.resolve("pause-" + round);
    CrashRun.ChildParameters childParameters =
        new CrashRun.ChildParameters(
            storeSetup.engine(),
            storeSetup.store(),
            notes,
            Durability.DURABLE,
            Map.of(CrashChild.PAUSE, pause.toString()),
            storeSetup.seed(),
            round,
            storeSetup.ledger().heldIds());
    try {
      CrashReport report =
          CrashRun.start(childParameters)
              .killAfter(child -> runScenario(child, storeSetup.disk(), pause, random));
      acknowledged += report.acknowledgedBatches();
      ended += (int) report.answered().values().stream().filter(failed -> failed).count();
      if (random.nextBoolean()) {
        openWhileFull(storeSetup);
      }
      storeSetup.disk().free();
      try (StorageFixture fixture = fixture(storeSetup)) {
        Storage storage = fixture.open();
        storeSetup.ledger().check(storage, report, CrashRun.THREADS, childParameters::plan);
        long _ = CrashLedger.verifyWritable(storage, "after-the-full-disk");
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "seed " + storeSetup.seed() + ", round " + round + ": " + e.getMessage(), e);
    }
  }

  private static void runScenario(CrashRun child, SmallDisk disk, Path pause, Random random)
      throws IOException, InterruptedException {
    child.runFor(random.nextInt(MAX_PHASE_MS));
    disk.fill(random);
    child.runFor(random.nextInt(MAX_PHASE_MS));
    if (random.nextBoolean()) {
      disk.free();
      child.runFor(random.nextInt(MAX_PHASE_MS));
    }
    if (random.nextBoolean()) {
      Files.createFile(pause);
      child.awaitAnswers(COMPLETION_TIMEOUT);
    }
  }

  /**
   * Opens the store on the full disk. Opening may fail, but the engine must not mistake a lack of
   * space for corruption.
   */
  private void openWhileFull(StoreSetup storeSetup) {
    try (StorageFixture fixture = fixture(storeSetup)) {
      fixture.open();
    } catch (StorageException.Unavailable | StorageException.Full refused) {
      assertThat(refused.remedy()).isNotBlank();
      refusedToOpen++;
    }
  }

  private static StorageFixture fixture(StoreSetup storeSetup) {
    return CrashContract.fixture(storeSetup.engine(), storeSetup.store(), Durability.DURABLE);
  }

  /** A store on its disk, with its expected contents. */
  private record StoreSetup(SmallDisk disk, EngineUnderTest engine, CrashLedger ledger, long seed) {
    Path store() {
      return disk.root().resolve("store");
    }
  }
}
