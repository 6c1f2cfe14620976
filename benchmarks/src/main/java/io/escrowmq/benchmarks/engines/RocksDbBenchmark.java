package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import org.HdrHistogram.Histogram;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Measures the RocksDB engine without network or broker and reports the ratio to a plain write loop
 * on the same library in the same run. Both write the same rows (a message, plus an index entry if
 * it has a unique ID) with the same durability; the loop writes batches of 512. They alternate in
 * rounds of half a second, so that both see the same machine conditions.
 */
public record RocksDbBenchmark(BenchmarkSetup setup) {

  private static final int BATCH = 512;
  private static final int WINDOW = 4096;
  private static final int WARM_UP_ROUNDS = 4;
  private static final byte[] EMPTY_VALUE = new byte[0];
  private static final Duration ROUND_DURATION = Duration.ofMillis(500);
  private static final ReadLimits PAGE = new ReadLimits(512, 1 << 20);

  public void run() throws Exception {
    RocksDB.loadLibrary();
    setup.print(
        "%nengine rocksdb, RocksDB %s%n%d queues, bodies of %d bytes, rounds of %d ms%n",
        RocksDB.rocksdbVersion(),
        StorageLoad.QUEUES,
        StorageLoad.BODY_BYTES,
        ROUND_DURATION.toMillis());
    for (Durability durability : new Durability[] {Durability.DURABLE, Durability.WRITTEN}) {
      compare(durability, "");
      compare(durability, StorageLoad.UNIQUE_ID);
    }
  }

  private void compare(Durability durability, String properties) throws Exception {
    Message[] messages = StorageLoad.messages("load", properties);
    RoundResults bare = new RoundResults();
    RoundResults engine = new RoundResults();
    Path bareStore = StorageLoad.deleteDirectory(setup.directory().resolve("bare"));
    Files.createDirectories(bareStore);
    Path store = StorageLoad.deleteDirectory(setup.directory().resolve("rocksdb"));
    try (Options options = new Options().setCreateIfMissing(true);
        RocksDB rocks = RocksDB.open(options, bareStore.toString());
        WriteOptions writing = new WriteOptions().setSync(durability == Durability.DURABLE);
        Storage storage = StorageLoad.open("rocksdb", store, durability, Map.of())) {
      for (int round = -WARM_UP_ROUNDS; round < setup.length().dividedBy(ROUND_DURATION); round++) {
        bare.add(round, measureBaseline(rocks, writing, messages, !properties.isEmpty()));
        engine.add(round, StorageLoad.append(storage, messages, WINDOW, 0, ROUND_DURATION));
      }
      String what =
          durability.name().toLowerCase(Locale.ROOT) + (properties.isEmpty() ? "" : ", unique id");
      setup.print("raw batch of %d, %-18s %s%n", BATCH, what, bare.sum());
      setup.print("append, %-26s %s%n", what, engine.formatAgainst(bare, "raw"));
      setup.print(
          "read back, %d at a time        %s%n",
          PAGE.maxMessages(),
          StorageLoad.read(storage, messages[0].queueId(), 0, PAGE, Duration.ofSeconds(10)));
    }
  }

  /** Measures the baseline, a loop that only writes. Latencies are per batch. */
  private static LoadResult measureBaseline(
      RocksDB rocks, WriteOptions writing, Message[] messages, boolean indexed)
      throws RocksDBException {
    Histogram latency = new Histogram(3);
    SplittableRandom hashes = new SplittableRandom(1);
    long start = System.nanoTime();
    long count = 0;
    long bytes = 0;
    while (System.nanoTime() - start < ROUND_DURATION.toNanos()) {
      long begin = System.nanoTime();
      try (WriteBatch batch = new WriteBatch()) {
        for (int i = 0; i < BATCH; i++) {
          Message message = messages[(int) (count % messages.length)];
          byte[] value = new byte[message.size()];
          message.bytes().get(value);
          batch.put(
              ByteBuffer.allocate(12).putInt(message.queue()).putLong(start + count++).array(),
              value);
          if (indexed) {
            batch.put(
                ByteBuffer.allocate(28).putLong(hashes.nextLong()).putLong(start + count).array(),
                EMPTY_VALUE);
          }
          bytes += value.length;
        }
        rocks.write(writing, batch);
      }
      latency.recordValue(System.nanoTime() - begin);
    }
    return new LoadResult(count, bytes, System.nanoTime() - start, latency);
  }
}
