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
 * Verifies an engine on a full disk. A child JVM writes to a store on a {@link SmallDisk} that becomes full at a random moment and often has free space again shortly afterwards; then the child is killed. Every batch that the child started must complete in time, even if the store cannot continue. Once the disk has free space, the store must open with all acknowledged data. While the disk is full, the store must either open or report what is missing, but must never report corruption. Half of the stores use the engine's default disk limits, and the others run into the device's own "no space left" error. <p>This suite is for engines with files and is not part of {@link WholeContract}. {@code escrowmq.full.rounds} sets the number of rounds (3 by default). {@code escrowmq.seed} reproduces the batches, but not the timing.
 */
public abstract class FullDiskContract {

  private static final int ROUNDS = Integer.getInteger("escrowmq.full.rounds", 3);
  private static final int CAMPAIGN_ROUNDS = 100;
  private static final int ROUNDS_PER_STORE = 5;
  private static final int LONGEST_REST_MS = 1_200;

  /**
   * The default timeout of the official clients, plus a margin for a busy machine.
   */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path scratch;

  private int acknowledged;
  private int visible;
  private int ended;
  private int refusedToOpen;

  protected abstract EngineUnderTest engine();

  @Test
  void fullDisksLoseNothingAndLeaveNobodyWaiting() throws IOException {
    live(ROUNDS);
  }

  @Test
  @Tag("campaign")
  void manyFullDisksLoseNothingAndLeaveNobodyWaiting() throws IOException {
    live(CAMPAIGN_ROUNDS);
  }

  private void live(int rounds) throws IOException {
    long seed = Seeds.seed("FullDiskContract " + engine().provider().id());
    Random random = new Random(seed);
    boolean whole = true;
    for (int first = 0; first < rounds; first += ROUNDS_PER_STORE) {
      Path root = Files.createDirectory(scratch.resolve("disk-" + first));
      boolean limited = first / ROUNDS_PER_STORE % 2 == 1;
      try (SmallDisk disk = SmallDisk.create(root)) {
        whole &= disk.isWhole();
        EngineUnderTest engine = limited ? withUsualLimits() : engine();
        Place place = new Place(disk, engine, new CrashLedger(), seed);
        for (int round = first; round < Math.min(first + ROUNDS_PER_STORE, rounds); round++) {
          liveAndCheck(place, round, new Random(random.nextLong()));
        }
        visible += place.ledger().visibleMessages();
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

  private EngineUnderTest withUsualLimits() {
    return new CrashContract.Reconfigured(
        engine(), options -> options.keySet().removeIf(key -> key.startsWith("disk-")));
  }

  private void liveAndCheck(Place place, int round, Random random) throws IOException {
    Path notes = Files.createDirectories(scratch.resolve("notes"));
    Path pause = notes.resolve("pause-" + round);
    CrashRun.Task task =
        new CrashRun.Task(
            place.engine(),
            place.store(),
            notes,
            Durability.DURABLE,
            Durability.WRITTEN,
            Map.of(CrashChild.PAUSE, pause.toString()),
            place.seed(),
            round,
            place.ledger().heldIds());
    try {
      CrashReport report =
          CrashRun.start(task).killAfter(child -> live(child, place.disk(), pause, random));
      acknowledged += report.acknowledgedBatches();
      ended += (int) report.answered().values().stream().filter(failed -> failed).count();
      if (random.nextBoolean()) {
        openWhileFull(place);
      }
      place.disk().free();
      try (StorageFixture fixture = fixture(place)) {
        Storage storage = fixture.open();
        place.ledger().check(storage, report, CrashRun.THREADS, task::plan);
        long _ = CrashLedger.goOn(storage, "after-the-full-disk");
      }
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError(
          "seed " + place.seed() + ", round " + round + ": " + e.getMessage(), e);
    }
  }

  private static void live(CrashRun child, SmallDisk disk, Path pause, Random random)
      throws IOException, InterruptedException {
    child.rest(random.nextInt(LONGEST_REST_MS));
    disk.fill(random);
    child.rest(random.nextInt(LONGEST_REST_MS));
    if (random.nextBoolean()) {
      disk.free();
      child.rest(random.nextInt(LONGEST_REST_MS));
    }
    if (random.nextBoolean()) {
      Files.createFile(pause);
      child.awaitAnswers(PATIENCE);
    }
  }

  /**
   * Opening may fail, but the engine must not mistake a lack of space for corruption.
   */
  private void openWhileFull(Place place) {
    try (StorageFixture fixture = fixture(place)) {
      fixture.open();
    } catch (StorageException.Unavailable | StorageException.Full refused) {
      assertThat(refused.remedy()).isNotBlank();
      refusedToOpen++;
    }
  }

  private static StorageFixture fixture(Place place) {
    return CrashContract.fixture(place.engine(), place.store(), Durability.DURABLE);
  }

  /**
   * A store on its disk, with its expected contents.
   */
  private record Place(SmallDisk disk, EngineUnderTest engine, CrashLedger ledger, long seed) {
    Path store() {
      return disk.root().resolve("store");
    }
  }
}
