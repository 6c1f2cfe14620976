package io.escrowmq.storage.commitlog.coldread;

import static io.escrowmq.storage.commitlog.coldread.ColdReadLoader.CHUNK_BYTES;
import static io.escrowmq.storage.commitlog.coldread.ColdReadLoader.RECENT_BYTES;
import static io.escrowmq.storage.commitlog.coldread.ColdReadLoader.WINDOW_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.util.List;
import java.util.Set;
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
  private final ColdReadLoader loader =
      new ColdReadLoader(
          cache, logEnd::get, new ColdReadLoader.Limits(1024 * MIB, CACHE_BYTES), time);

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
    ColdReadBudget budget = new ColdReadBudget(60 * MIB, logEnd::get, time);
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
    ColdReadBudget budget = new ColdReadBudget(0, logEnd::get, time);
    logEnd.addAndGet(40 * MIB);
    time.advanceMs(1000);

    assertThat(budget.reserve(END)).isZero();
    assertThat(budget.reserve(END)).isZero();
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
