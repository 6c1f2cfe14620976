package io.escrowmq.spi.storage.testkit.contract;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.Companion;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * Performs the power cuts of {@link PowerCutContract} for one engine at one durability. As in a
 * broker, some batches ask only for {@link Durability#WRITTEN}.
 */
final class PowerCutRunner implements AutoCloseable {

  private static final int CUTS_PER_DISK = 10;
  private static final int CUTS_PER_DISK_WITH_LARGE_MESSAGES = 2;
  private static final int MAX_RUN_TIME_MS = 1_200;
  private static final int MAX_RECOVERY_TIME_MS = 150;

  private final EngineUnderTest engine;
  private final Companion companion;
  private final Durability durability;
  private final Map<String, String> environment;
  private final Run run;
  private final Random random;
  private @Nullable PoweredDisk disk;
  private int cuts;
  private int cutsWhileOpening;
  private int acknowledged;

  /**
   * Identifies a run: its name, the directory for the output of its children, and its random seed.
   */
  record Run(String name, Path scratch, long seed) {}

  PowerCutRunner(
      EngineUnderTest engine,
      Companion companion,
      Durability durability,
      Map<String, String> environment,
      Run run) {
    this.engine = engine;
    this.companion = companion;
    this.durability = durability;
    this.environment = environment;
    this.run = run;
    this.random = new Random(run.seed());
  }

  /** Whether the engine declares that writes at this durability survive a power cut. */
  boolean isSurvivalDeclared() throws IOException {
    StoreSetup storeSetup = freshDisk();
    try (StorageFixture fixture = fixture(storeSetup)) {
      return fixture.open().survives(durability).contains(Mishap.POWER_CUT);
    }
  }

  /**
   * Verifies that every batch that was acknowledged at the store's durability is present after each
   * cut. Each store goes through several cuts.
   */
  void surviveAll(int times) throws IOException {
    CrashLedger.AllowedLoss allowedLoss =
        durability == Durability.WRITTEN
            ? CrashLedger.AllowedLoss.NONE
            : CrashLedger.AllowedLoss.WRITTEN_BATCHES;
    int cutsPerDisk =
        environment.containsKey(CrashPlan.LARGE_BYTES)
            ? CUTS_PER_DISK_WITH_LARGE_MESSAGES
            : CUTS_PER_DISK;
    StoreSetup storeSetup = freshDisk();
    CrashLedger ledger = new CrashLedger(allowedLoss);
    int visible = 0;
    for (int round = 0; round < times; round++) {
      if (round > 0 && round % cutsPerDisk == 0) {
        visible += ledger.visibleMessages();
        storeSetup = freshDisk();
        ledger = new CrashLedger(allowedLoss);
      }
      storeSetup = runAndCheck(storeSetup, round, ledger);
    }
    print(visible + ledger.visibleMessages(), "none lost");
  }

  /**
   * Returns the number of acknowledged batches lost by stores that each go through one cut. Each
   * store must open and accept writes afterwards.
   */
  int countLoss(int times) throws IOException {
    int lost = 0;
    int lossless = 0;
    int visible = 0;
    for (int round = 0; round < times; round++) {
      CrashLedger ledger = new CrashLedger(CrashLedger.AllowedLoss.ALL);
      var _ = runAndCheck(freshDisk(), 2 * round, ledger);
      lost += ledger.lostBatches();
      lossless += ledger.lostBatches() == 0 ? 1 : 0;
      visible += ledger.visibleMessages();
    }
    print(visible, lost + " batches lost, no loss in " + lossless + " of the cuts");
    return lost;
  }

  /**
   * Whether one of at most the given number of cuts loses an acknowledged batch or corrupts the
   * store.
   */
  boolean isLossShown(int times) throws IOException {
    for (int round = 0; round < times; round++) {
      CrashLedger ledger = new CrashLedger(CrashLedger.AllowedLoss.ALL);
      try {
        var _ = runAndCheck(freshDisk(), 2 * round, ledger);
      } catch (BrokenAfterCutError broken) {
        print(0, "the store is broken: " + String.valueOf(broken.getMessage()).strip());
        return true;
      }
      if (ledger.lostBatches() > 0) {
        print(ledger.visibleMessages(), ledger.lostBatches() + " batches lost");
        return true;
      }
    }
    return false;
  }

  /** Lets a child write until the cut, and then reopens and checks the store. */
  private StoreSetup runAndCheck(StoreSetup storeSetup, int round, CrashLedger ledger)
      throws IOException {
    Path notes = Files.createDirectories(run.scratch().resolve("notes"));
    CrashRun.ChildParameters childParameters =
        new CrashRun.ChildParameters(
            storeSetup.engine(),
            storeSetup.store(),
            notes,
            durability,
            environment,
            run.seed(),
            round,
            ledger.heldIds());
    CrashReport report = runUntilCut(storeSetup, childParameters);
    acknowledged += report.acknowledgedBatches();
    companion.kill();
    storeSetup.disk().restorePower();
    try {
      StoreSetup again = boot(storeSetup.disk());
      try (StorageFixture fixture = fixture(again)) {
        Storage storage = fixture.open();
        ledger.check(storage, report, CrashRun.THREADS, childParameters::plan);
        long _ = CrashLedger.verifyWritable(storage, "after-the-cut");
      }
      return again;
    } catch (AssertionError | StorageException | IOException e) {
      throw new BrokenAfterCutError(
          "seed " + run.seed() + ", round " + round + ": " + e.getMessage(), e);
    }
  }

  private CrashReport runUntilCut(StoreSetup storeSetup, CrashRun.ChildParameters childParameters)
      throws IOException {
    boolean whileOpening = childParameters.round() % 4 == 3;
    int ms = random.nextInt(whileOpening ? MAX_RECOVERY_TIME_MS : MAX_RUN_TIME_MS);
    cuts++;
    cutsWhileOpening += whileOpening ? 1 : 0;
    try (RandomWriteback _ = new RandomWriteback(storeSetup.disk(), random.nextLong())) {
      return CrashRun.start(childParameters).cutPower(storeSetup.disk(), whileOpening, ms);
    }
  }

  private StoreSetup freshDisk() throws IOException {
    companion.kill();
    PoweredDisk fresh = disk;
    if (fresh == null) {
      fresh = PoweredDisk.create(this::killAll);
      disk = fresh;
    } else {
      fresh.reformat();
    }
    StoreSetup storeSetup = boot(fresh);
    // Sync the files of the setup, so that the power cut can lose only the child's writes.
    SystemCalls.syncFileSystem(fresh.root());
    return storeSetup;
  }

  private void print(int visible, String loss) {
    System.out.printf(
        "PowerCutContract %s %s%s: %d cuts, %d of them while opening; %d batches acknowledged before"
            + " them, %d messages visible after; %s; seed %d%n",
        run.name(),
        durability,
        environment.containsKey("LD_PRELOAD") ? " without syncs" : "",
        cuts,
        cutsWhileOpening,
        acknowledged,
        visible,
        loss,
        run.seed());
  }

  /**
   * Kills the companion and all child processes. Called if the JVM shuts down in the middle of a
   * test.
   */
  private void killAll() {
    companion.kill();
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
  }

  @Override
  public void close() throws IOException {
    companion.kill();
    if (disk != null) {
      disk.close();
      disk = null;
    }
  }

  /** Thrown if the store cannot be opened after a cut or has invalid contents. */
  private static final class BrokenAfterCutError extends AssertionError {

    private static final long serialVersionUID = 1L;

    BrokenAfterCutError(String message, Throwable cause) {
      super(message, cause);
    }
  }

  /**
   * A store on a disk, and the engine with the options that connect it to its {@link Companion}.
   */
  private record StoreSetup(PoweredDisk disk, EngineUnderTest engine) {

    Path store() {
      return disk.root().resolve("store");
    }
  }

  private StoreSetup boot(PoweredDisk on) throws IOException {
    Map<String, String> options = companion.start(on.root().resolve("companion"), environment);
    return new StoreSetup(
        on, new CrashContract.ReconfiguredEngine(engine, all -> all.putAll(options)));
  }

  private StorageFixture fixture(StoreSetup storeSetup) {
    return CrashContract.fixture(storeSetup.engine(), storeSetup.store(), durability);
  }
}
