package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.HdrHistogram.Histogram;

/**
 * Measures the JDBC engine without network or broker and reports ratios to the raw database in the
 * same run. Both use the same rows, one connection and the same durability. They alternate in
 * rounds of one second, so that both see the same machine conditions.
 */
public record JdbcBenchmark(BenchmarkSetup setup, int rounds) {

  private static final String TOPIC = "load";
  private static final int RAW_BATCH = 500;
  private static final int WINDOW = 2048;
  private static final int WARM_UP_ROUNDS = 5;
  private static final Message[] PLAIN = StorageLoad.messages(TOPIC, "");
  private static final Message[] KEYED = StorageLoad.messages(TOPIC, StorageLoad.UNIQUE_ID);
  private static final ReadLimits PAGE = new ReadLimits(500, 4 << 20);
  private static final Duration ROUND_DURATION = Duration.ofSeconds(1);
  private static final Duration FILL_DURATION = Duration.ofSeconds(4);

  public JdbcBenchmark(BenchmarkSetup setup) {
    this(setup, Math.toIntExact(setup.length().toSeconds()));
  }

  public void run() throws Exception {
    StorageLoad.withDatabase(setup.options(), "bench", this::run);
  }

  private void run(String url) throws Exception {
    try (DatabaseBaseline raw = new DatabaseBaseline(url)) {
      setup.print(
          "%nengine jdbc on %s%n%d queues, bodies of %d bytes, rounds of %d s%n",
          raw.version(), StorageLoad.QUEUES, StorageLoad.BODY_BYTES, ROUND_DURATION.toSeconds());
      try (Storage storage = open(url)) {
        double full = append(storage, raw);
        halfLoad(storage, raw, full / 2);
      }
      raw.dropAll();
      try (Storage storage = open(url)) {
        raw.insert(RAW_BATCH, 0, FILL_DURATION);
        StorageLoad.append(storage, KEYED, WINDOW, 0, FILL_DURATION);
      }
      raw.vacuum();
      try (Storage storage = open(url)) {
        catchUp(storage, raw);
      }
    }
  }

  /** Measures appends at the maximum rate and returns the rate of messages without a key. */
  private double append(Storage storage, DatabaseBaseline raw) throws Exception {
    RoundResults baseline = new RoundResults();
    RoundResults plain = new RoundResults();
    RoundResults keyed = new RoundResults();
    long commits = StorageLoad.commitCount(storage);
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      baseline.add(round, raw.insert(RAW_BATCH, 0, ROUND_DURATION));
      plain.add(round, StorageLoad.append(storage, PLAIN, WINDOW, 0, ROUND_DURATION));
      keyed.add(round, StorageLoad.append(storage, KEYED, WINDOW, 0, ROUND_DURATION));
      commits = round < 0 ? StorageLoad.commitCount(storage) : commits;
    }
    long rows = plain.sum().operations() + keyed.sum().operations();
    setup.print("raw insert, %d rows a commit  %s%n", RAW_BATCH, baseline.sum());
    print("append, window " + WINDOW, plain, baseline);
    print("append with key index", keyed, baseline);
    setup.print("  %d rows per commit%n", rows / (StorageLoad.commitCount(storage) - commits));
    return plain.sum().perSecond();
  }

  /**
   * Measures the acknowledgement latency at a given rate and compares it with raw commits of the
   * same number of rows. There are two baselines: the duration of each raw commit, and its latency
   * from its scheduled start. The second includes the wait behind a slow commit, which the engine's
   * callers also see, because they keep sending at the same rate.
   */
  private void halfLoad(Storage storage, DatabaseBaseline raw, double rate) throws Exception {
    RoundResults baseline = new RoundResults();
    RoundResults due = new RoundResults();
    RoundResults engine = new RoundResults();
    int batch = 1;
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      long commits = StorageLoad.commitCount(storage);
      LoadResult engineRound = StorageLoad.append(storage, PLAIN, 2 * WINDOW, rate, ROUND_DURATION);
      commits = StorageLoad.commitCount(storage) - commits;
      batch = (int) Math.max(1, engineRound.operations() / commits);
      Histogram fromDue = new Histogram(3);
      LoadResult baselineRound = raw.insert(batch, rate, ROUND_DURATION, fromDue);
      engine.add(round, engineRound);
      baseline.add(round, baselineRound);
      due.add(round, baselineRound.withLatency(fromDue));
    }
    setup.print("raw commit of %d rows, paced  %s%n", batch, baseline.sum());
    setup.print("  from when it was due        %s%n", due.sum());
    setup.print(
        "acknowledgement, half load    %s   = p99 in the median round: %.2f of a raw"
            + " commit's, %.2f of a raw commit's measured from its due time; over all rounds:"
            + " %.2f and %.2f%n",
        engine.sum(),
        engine.medianRatio(baseline, 99),
        engine.medianRatio(due, 99),
        engine.sum().millis(99) / baseline.sum().millis(99),
        engine.sum().millis(99) / due.sum().millis(99));
  }

  /** Repeatedly reads all queues from the first to the last, page by page. */
  private void catchUp(Storage storage, DatabaseBaseline raw) throws SQLException {
    RoundResults baseline = new RoundResults();
    RoundResults engine = new RoundResults();
    int number = 0;
    long offset = 0;
    for (int round = -2 * WARM_UP_ROUNDS; round < rounds; round++) {
      baseline.add(round, raw.select(PAGE.maxMessages(), ROUND_DURATION));
      RoundResults engineRound = new RoundResults();
      Duration left = ROUND_DURATION;
      while (left.isPositive()) {
        QueueId queue = new QueueId(TOPIC, number);
        LoadResult part = StorageLoad.read(storage, queue, offset, PAGE, left);
        engineRound.add(part);
        left = left.minusNanos(part.nanos());
        number = left.isPositive() ? (number + 1) % StorageLoad.QUEUES : number;
        offset = left.isPositive() ? 0 : offset + part.operations();
      }
      engine.add(round, engineRound.sum());
    }
    setup.print("raw select, %d rows a page   %s%n", PAGE.maxMessages(), baseline.sum());
    print("catch-up read", engine, baseline);
  }

  private void print(String label, RoundResults engine, RoundResults baseline) {
    setup.print("%-29s %s%n", label, engine.formatAgainst(baseline, "raw"));
  }

  private Storage open(String url) {
    Path folder = setup.directory().resolve("jdbc");
    return StorageLoad.open("jdbc", folder, Durability.DURABLE, Map.of("url", url));
  }
}
