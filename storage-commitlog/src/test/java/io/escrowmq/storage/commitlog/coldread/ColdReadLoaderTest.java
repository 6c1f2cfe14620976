package io.escrowmq.storage.commitlog.coldread;

import static io.escrowmq.storage.commitlog.coldread.ColdReadLoader.CHUNK_BYTES;
import static io.escrowmq.storage.commitlog.coldread.ColdReadLoader.RECENT_BYTES;
import static io.escrowmq.storage.commitlog.coldread.ColdReadLoader.WINDOW_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.stalls.StallCause;
import io.escrowmq.spi.storage.stalls.StallLog;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ColdReadLoaderTest {

  private static final long MIB = 1 << 20;
  private static final long END = 1024 * MIB;
  private static final long CACHE_BYTES = 16 * MIB;

  private final FakePageCache cache = new FakePageCache();
  private final AtomicLong logEnd = new AtomicLong(END);
  private final ManualTimeSource time = new ManualTimeSource();
  private final StallLog stalls = new StallLog(time::nanos);
  private final ColdReadLoader loader =
      new ColdReadLoader(
          cache,
          logEnd::get,
          new ColdReadLoader.Limits(1024 * MIB, 1024 * MIB, CACHE_BYTES, 4 * CACHE_BYTES),
          stalls,
          time);

  @AfterEach
  void close() {
    loader.close();
  }

  @Test
  void recentlyWrittenDataIsNotChecked() {
    logEnd.addAndGet(2 * RECENT_BYTES);

    loader.load(END + RECENT_BYTES, MIB);
    assertThat(cache.checks).hasValue(0);

    loader.load(END + RECENT_BYTES - 8, 8);
    assertThat(cache.loads).hasSize(1);
  }

  @Test
  void theEndOfTheLogMayBeColdAfterARestart() {
    loader.load(END - 100, 100);

    assertThat(cache.isResident(END - 100, END)).isTrue();
  }

  @Test
  void coldDataIsLoadedOnTheLoadersThreads() {
    loader.load(CHUNK_BYTES - 1, 2);

    assertThat(cache.resident).containsExactlyInAnyOrder(0L, 1L);
    assertThat(cache.threads)
        .isNotEmpty()
        .allMatch(thread -> !thread.isVirtual() && thread.getName().contains("cold-read"));
    assertThat(loader.loadedBytes()).isEqualTo(2 * CHUNK_BYTES);
  }

  @Test
  void residentDataIsCheckedOnceASecondAndNeverDropped() throws IOException {
    cache.load(0, 2 * CACHE_BYTES);
    cache.loads.clear();

    loader.load(0, 2 * CACHE_BYTES);
    int checks = cache.checks.get();
    loader.load(0, 2 * CACHE_BYTES);

    assertThat(cache.checks).hasValue(checks);
    assertThat(cache.loads).isEmpty();
    assertThat(cache.isResident(0, 2 * CACHE_BYTES)).isTrue();
  }

  @Test
  void dataThatTheKernelEvictedIsLoadedAgain() {
    loader.load(0, 100);
    cache.resident.clear();
    time.advanceMs(2000);

    loader.load(0, 100);

    assertThat(cache.isResident(0, 100)).isTrue();
  }

  @Test
  void aSequentialReaderIsServedByReadAheadAndItsOldPagesAreDropped() {
    for (long position = 0; position < 100 * MIB; position += 8192) {
      loader.load(position, 1024);
      assertThat(cache.isResident(position, position + 1024)).isTrue();
    }
    loader.close();

    assertThat(cache.loads).filteredOn(bytes -> bytes < WINDOW_BYTES).hasSizeLessThan(8);
    assertThat(cache.isResident(100 * MIB, 102 * MIB)).isTrue();
    assertThat(cache.resident).hasSizeLessThanOrEqualTo((int) (CACHE_BYTES / CHUNK_BYTES));
  }

  @Test
  void scatteredReadsAndLookupsCauseNoReadAhead() {
    for (long position = 0; position < 10 * MIB; position += MIB / 2) {
      loader.load(position, 1024);
    }
    loader.loadUnthrottled(20 * MIB, MIB);

    assertThat(cache.loads).containsOnly((long) CHUNK_BYTES);
  }

  @Test
  void onlyReadersOfQueuesWaitForTheBudget() {
    logEnd.addAndGet(MIB);
    time.advanceMs(1000);

    loader.loadUnthrottled(0, 4 * MIB);
    assertThat(loader.throttledMs()).isZero();

    loader.load(8 * MIB, 4 * MIB);
    assertThat(loader.throttledMs()).isPositive();
  }

  @Test
  void aFailedReadIsReportedAndTriedAgain() {
    cache.failing = true;
    assertThatThrownBy(() -> loader.load(0, 100))
        .isInstanceOf(StorageException.class)
        .hasMessageContaining("Input/output error");

    cache.failing = false;
    loader.load(0, 100);
    assertThat(cache.isResident(0, 100)).isTrue();
  }

  @Test
  void aClosedLoaderRefusesColdReads() {
    loader.close();

    assertThatThrownBy(() -> loader.load(0, 100)).isInstanceOf(StorageException.Closed.class);
  }

  @Test
  void theBudgetIsTheWriteRatePlusTheSettingWhileProducersSend() {
    ColdReadBudget budget = budget(60, 60);
    logEnd.addAndGet(40 * MIB);
    time.advanceMs(1000);

    assertThat(budget.reserve(MIB)).isZero();
    assertThat(budget.reserve(MIB)).isEqualTo(10_000_000);
    time.advanceMs(5);
    assertThat(budget.reserve(MIB)).isEqualTo(15_000_000);

    logEnd.addAndGet(1000);
    time.advanceMs(1000);
    assertThat(budget.reserve(END)).isZero();
    assertThat(budget.reserve(END)).isZero();
  }

  @Test
  void aBudgetOfZeroIsUnlimited() {
    ColdReadBudget budget = budget(0, 0);
    logEnd.addAndGet(40 * MIB);
    time.advanceMs(1000);

    assertThat(budget.reserve(END)).isZero();
    assertThat(budget.reserve(END)).isZero();
  }

  @Test
  void theExtraRateGrowsToItsLimitAndHalvesAfterASlowWrite() {
    ColdReadBudget budget = budget(60, 180);
    assertThat(LongStream.range(0, 4).map(_ -> extraMibAfterASecond(budget, StallCause.DISK, 2)))
        .containsExactly(60L, 120L, 180L, 180L);

    assertThat(extraMibAfterASecond(budget, StallCause.DISK, 30)).isEqualTo(90);
    assertThat(extraMibAfterASecond(budget, StallCause.REPLICATION, 30)).isEqualTo(60);
    assertThat(extraMibAfterASecond(budget, StallCause.GC, 30)).isEqualTo(120);
  }

  @Test
  void oneThreadReadsAheadWhileProducersSend() {
    logEnd.addAndGet(MIB);
    time.advanceMs(1000);
    loader.load(0, 2 * WINDOW_BYTES);
    cache.threads.clear();

    loader.load(2 * WINDOW_BYTES, 4 * WINDOW_BYTES);

    assertThat(cache.threads).hasSize(1);
  }

  @Test
  void theCacheGrowsOnlyForASecondReaderThatItCanServe() {
    assertThat(loadsOfTwoReaders(10)).isBetween(1000, 1020);
    assertThat(loadsOfTwoReaders(100)).isEqualTo(1900);
  }

  /** Reads 1,000 ranges through a cache of 4 to 32 ranges, while a second reader follows. */
  private static int loadsOfTwoReaders(int distance) {
    LoadedRanges ranges = new LoadedRanges(4, 32);
    int loads = 0;
    for (int first = 0; first < 1000; first++) {
      for (int position : new int[] {first, first - distance}) {
        LoadedRanges.Range range = LoadedRanges.Range.around(position, 1);
        if (position >= 0 && ranges.find(range) == null) {
          var _ = ranges.add(range, new CompletableFuture<>());
          loads++;
        }
      }
    }
    return loads;
  }

  private ColdReadBudget budget(long minMib, long maxMib) {
    return new ColdReadBudget(
        new ColdReadLoader.Limits(minMib * MIB, maxMib * MIB, CACHE_BYTES, CACHE_BYTES),
        logEnd::get,
        stalls,
        time);
  }

  /** Writes 40 MiB in a second with one stall, and returns the extra rate of the next reads. */
  private long extraMibAfterASecond(ColdReadBudget budget, StallCause cause, long stallMs) {
    logEnd.addAndGet(40 * MIB);
    long start = stalls.start();
    time.advanceMs(stallMs);
    stalls.end(cause, start);
    time.advanceMs(1000 - stallMs);
    assertThat(budget.reserve(MIB)).isZero();
    return Math.round(1e9 / budget.reserve(MIB)) - 40;
  }

  private static final class FakePageCache implements PageCache {
    final Set<Long> resident = ConcurrentHashMap.newKeySet();
    final Set<Thread> threads = ConcurrentHashMap.newKeySet();
    final List<Long> loads = new CopyOnWriteArrayList<>();
    final AtomicInteger checks = new AtomicInteger();
    volatile boolean failing;

    @Override
    public boolean isResident(long from, long to) {
      checks.incrementAndGet();
      return chunks(from, to).allMatch(resident::contains);
    }

    @Override
    public void load(long from, long to) throws IOException {
      if (failing) {
        throw new IOException("Input/output error");
      }
      threads.add(Thread.currentThread());
      loads.add(to - from);
      chunks(from, to).forEach(resident::add);
    }

    @Override
    public void drop(long from, long to) {
      chunks(from, to).forEach(resident::remove);
    }

    private static LongStream chunks(long from, long to) {
      return LongStream.rangeClosed(from / CHUNK_BYTES, (to - 1) / CHUNK_BYTES);
    }
  }
}
