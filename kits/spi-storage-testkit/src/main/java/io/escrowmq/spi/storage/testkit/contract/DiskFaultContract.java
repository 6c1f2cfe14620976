package io.escrowmq.spi.storage.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.FaultyDisk.Call;
import io.escrowmq.spi.storage.testkit.FaultyDisk.Repeat;
import io.escrowmq.spi.storage.testkit.Seeds;
import io.escrowmq.spi.storage.testkit.StorageFixture;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.function.IntFunction;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/**
 * Verifies an engine on a {@link FaultyDisk} that loses power, fails syncs and writes, and becomes
 * full. Every write that was acknowledged as durable must be present afterwards, and no write that
 * the disk rejected may be acknowledged. {@code escrowmq.disk.rounds} sets the number of power cuts
 * (6 by default).
 */
public abstract class DiskFaultContract extends StorageContract {

  private static final int ROUNDS = Integer.getInteger("escrowmq.disk.rounds", 6);
  private static final int THREADS = 2;
  private static final int KIB_256 = 256 * 1024;

  @Test
  void theDiskIsTheOneItWasGiven() {
    FaultyDisk disk = new FaultyDisk(1);
    fixture().disk(disk).open();
    append(ORDERS, "a");
    assertThat(disk.calls(Call.WRITE) > 0).isEqualTo(engine().writesThroughDisk());
  }

  @Test
  void whatWasAcknowledgedSurvivesPowerCuts() throws IOException {
    assumeTrue(engine().writesThroughDisk(), "the engine does not write through Disk");
    long seed = Seeds.seed("DiskFaultContract");
    Random random = new Random(seed);
    CrashLedger ledger = new CrashLedger(CrashLedger.AllowedLoss.WRITTEN_BATCHES);
    Path directory = scratch("power");
    FaultyDisk disk = new FaultyDisk(seed);
    for (int round = 0; round < ROUNDS; round++) {
      int now = round;
      List<HoldId> inherited = ledger.heldIds();
      StorageFixture victim = new StorageFixture(engine(), directory).disk(disk);
      CrashReport report =
          writeUntilPowerCut(
              victim.open(), disk, random, thread -> plan(seed, now, thread, inherited));
      victim.close();
      disk.restorePower();
      try (StorageFixture reopened = new StorageFixture(engine(), directory).disk(disk)) {
        ledger.check(
            reopened.open(), report, THREADS, thread -> plan(seed, now, thread, inherited));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ", round " + round + ": " + e.getMessage(), e);
      }
    }
    assertThat(ledger.visibleMessages()).isPositive();
  }

  @Test
  void aFailedSyncIsNeverAcknowledgedOver() throws IOException {
    for (int nth = 1; nth <= 4; nth++) {
      aFailureIsNotAcknowledged(Call.FORCE, nth, Repeat.ONCE);
    }
    aFailureIsNotAcknowledged(Call.FORCE, 2, Repeat.FOREVER);
  }

  @Test
  void aFailedWriteIsNeverAcknowledgedOver() throws IOException {
    for (int nth = 1; nth <= 4; nth++) {
      aFailureIsNotAcknowledged(Call.WRITE, nth, Repeat.ONCE);
    }
    aFailureIsNotAcknowledged(Call.WRITE, 2, Repeat.FOREVER);
  }

  /** After a failed sync, a restart finds data in the page cache that the device does not have. */
  @Test
  void aPowerCutAfterADiskErrorAndARestartLosesNothing() throws IOException {
    assumeTrue(engine().writesThroughDisk(), "the engine does not write through Disk");
    for (int laterBatches : new int[] {0, 3}) {
      FaultyDisk disk = new FaultyDisk(laterBatches);
      try (StorageFixture store =
          new StorageFixture(engine(), scratch("later " + laterBatches)).disk(disk)) {
        await(store.open().write(NumberedBatches.batch(0)));
        disk.fail(Call.FORCE, 1, Repeat.FOREVER);
        // The padding keeps later batches from rewriting this batch's sectors.
        WriteBatch padded =
            WriteBatch.builder()
                .addAll(NumberedBatches.batch(1).mutations())
                .add(appendOf(ORDERS, "x".repeat(20_000)))
                .build();
        boolean acknowledged =
            await(store.storage().write(padded).handle((_, failure) -> failure == null));
        store.close();
        disk.heal();

        int recovered = NumberedBatches.inspect(store.open(), 2).whole().size();
        assertThat(recovered).isGreaterThanOrEqualTo(acknowledged ? 2 : 1);
        int count = recovered + laterBatches;
        for (int number = recovered; number < count; number++) {
          await(store.storage().write(NumberedBatches.batch(number)));
        }
        disk.cutPower();
        store.close();
        disk.restorePowerWithoutUnsyncedData();

        assertThat(NumberedBatches.inspect(store.open(), count).whole()).hasSize(count);
      }
    }
  }

  @Test
  void aFullDiskRefusesWritesAndKeepsReading() {
    assumeTrue(engine().writesThroughDisk(), "the engine does not write through Disk");
    FaultyDisk disk = new FaultyDisk(3);
    Storage storage = fixture().disk(disk).open();
    append(ORDERS, "before");
    disk.fullAfter(0);
    assertThatThrownBy(() -> appendSized(ORDERS, 400, KIB_256))
        .isInstanceOfAny(StorageException.Full.class, StorageException.Unavailable.class);
    assertThat(storage.maintenance().health().writable()).isFalse();
    assertThat(storage.maintenance().health().reason()).isNotBlank();
    long acknowledged = bounds(ORDERS).max();
    assertThat(readAll(ORDERS)).hasSize((int) acknowledged);

    disk.heal();
    if (storage.maintenance().health().state() == StorageHealth.State.FULL) {
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> {
            time().advanceMs(1_000);
            return accepts();
          });
    }
    fixture().reopen();
    assertThat(readAll(ORDERS)).hasSizeGreaterThanOrEqualTo((int) acknowledged);
    append(ORDERS, "after");
  }

  @Test
  void shortReadsAreReadOn() {
    assumeTrue(engine().writesThroughDisk(), "the engine does not write through Disk");
    FaultyDisk disk = new FaultyDisk(4);
    fixture().disk(disk).open();
    appendSized(ORDERS, 20, KIB_256);
    disk.shortReads(true);
    fixture().reopen();
    assertThat(readAll(ORDERS)).hasSize(20);
    assertThat(storage().maintenance().verify().records()).isGreaterThanOrEqualTo(20);
  }

  private void aFailureIsNotAcknowledged(Call call, int nth, Repeat repeat) throws IOException {
    assumeTrue(engine().writesThroughDisk(), "the engine does not write through Disk");
    String what = call + " " + nth + " " + repeat;
    FaultyDisk disk = new FaultyDisk(nth);
    Path directory = scratch(what);
    TreeSet<Integer> acknowledged = new TreeSet<>();
    int attempted = 0;
    try (StorageFixture victim = new StorageFixture(engine(), directory).disk(disk)) {
      victim.open();
      boolean failed = false;
      for (int number = 0; number < 30; number++) {
        if (number == 5) {
          disk.fail(call, nth, repeat);
        }
        if (acknowledged(victim.storage(), number)) {
          assertThat(failed && call == Call.FORCE)
              .as("%s: batch %s was acknowledged after a failed sync", what, number)
              .isFalse();
          acknowledged.add(number);
        } else {
          failed = true;
          assertThat(victim.storage().maintenance().health().writable()).as(what).isFalse();
          assertThat(victim.storage().maintenance().health().reason()).isNotBlank();
        }
        attempted = number + 1;
      }
      if (failed && !engine().readsAfterFailure()) {
        assertRejectsReads(victim.storage(), what);
      } else {
        NumberedBatches.Findings alive = NumberedBatches.inspect(victim.storage(), attempted);
        assertThat(alive.whole())
            .as("%s: readable while read-only", what)
            .containsAll(acknowledged);
      }
      disk.cutPower();
    }
    disk.heal();
    disk.restorePower();
    try (StorageFixture reopened = new StorageFixture(engine(), directory).disk(disk)) {
      NumberedBatches.Findings findings = NumberedBatches.inspect(reopened.open(), attempted);
      assertThat(findings.whole()).as("%s: after the restart", what).containsAll(acknowledged);
      assertThat(findings.corrupt()).as(what).isEmpty();
    }
  }

  /**
   * Verifies that a replicated store rejects reads after its disk has failed, because another
   * member may have taken over and changed the data.
   */
  private static void assertRejectsReads(Storage storage, String what) {
    Awaitility.await(what)
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThatThrownBy(() -> storage.log().bounds(ORDERS))
                .isInstanceOfAny(StorageException.Fenced.class, StorageException.Closed.class));
  }

  private boolean acknowledged(Storage storage, int number) {
    try {
      await(storage.write(NumberedBatches.batch(number)));
      return true;
    } catch (StorageException.Unavailable | StorageException.Full refused) {
      assertThat(refused.remedy()).isNotBlank();
      return false;
    } catch (StorageException.Fenced | StorageException.Closed gone) {
      assertThat(engine().readsAfterFailure()).as("%s", gone).isFalse();
      return false;
    }
  }

  private static CrashReport writeUntilPowerCut(
      Storage storage, FaultyDisk disk, Random random, IntFunction<CrashPlan> plans) {
    CrashReport report = new CrashReport();
    long calls = disk.calls(Call.WRITE) + 20 + random.nextInt(400);
    ParallelTasks.of(
        THREADS,
        thread -> {
          CrashPlan plan = plans.apply(thread);
          Semaphore inFlightPermits = new Semaphore(CrashPlan.MAX_IN_FLIGHT);
          int index = 0;
          while (disk.calls(Call.WRITE) < calls) {
            inFlightPermits.acquire();
            int number = index++;
            add(report, CrashReport.attempt(thread, number));
            storage
                .write(plan.next())
                .whenComplete((receipt, failure) -> {
                  if (failure == null) {
                    add(report, CrashReport.acknowledgement(thread, number, receipt));
                  }
                  inFlightPermits.release();
                });
          }
          disk.cutPower();
        });
    return report;
  }

  private static void add(CrashReport report, String line) {
    synchronized (report) {
      report.add(line);
    }
  }

  private static CrashPlan plan(long seed, int round, int thread, List<HoldId> inherited) {
    return new CrashPlan(seed, round, thread, CrashChild.share(inherited, thread, THREADS));
  }

  private boolean accepts() {
    try {
      await(begin(appendOf(ORDERS, "room")));
      return true;
    } catch (StorageException.Full stillFull) {
      return false;
    }
  }
}
