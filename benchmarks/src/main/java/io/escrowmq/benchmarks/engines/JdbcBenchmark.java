package io.escrowmq.benchmarks.engines;

import io.escrowmq.benchmarks.harness.Measurement;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Stores;
import io.escrowmq.benchmarks.harness.Turns;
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
 * Measures the JDBC engine without network or broker and reports ratios to the raw database in the same run. Both use the same rows, one connection and the same durability. They alternate in rounds of one second, so that both see the same machine conditions.
 */
public record JdbcBenchmark(Setup setup, int turns) {

  private static final String TOPIC = "load";
  private static final int RAW_BATCH = 500;
  private static final int WINDOW = 2048;
  private static final int WARM_UP_TURNS = 5;
  private static final Message[] PLAIN = Stores.messages(TOPIC, "");
  private static final Message[] KEYED = Stores.messages(TOPIC, Stores.UNIQUE_ID);
  private static final ReadLimits PAGE = new ReadLimits(500, 4 << 20);
  private static final Duration TURN = Duration.ofSeconds(1);
  private static final Duration FILL = Duration.ofSeconds(4);

  public JdbcBenchmark(Setup setup) {
    this(setup, Math.toIntExact(setup.length().toSeconds()));
  }

  public void run() throws Exception {
    Stores.withDatabase(setup.options(), "bench", this::run);
  }

  private void run(String url) throws Exception {
    try (RawDatabase raw = new RawDatabase(url)) {
      setup.print(
          "%nengine jdbc on %s%n%d queues, bodies of %d bytes, turns of %d s%n",
          raw.version(), Stores.QUEUES, Stores.BODY_BYTES, TURN.toSeconds());
      try (Storage storage = open(url)) {
        double full = append(storage, raw);
        halfLoad(storage, raw, full / 2);
      }
      raw.dropAll();
      try (Storage storage = open(url)) {
        raw.insert(RAW_BATCH, 0, FILL);
        Stores.append(storage, KEYED, WINDOW, 0, FILL);
      }
      raw.vacuum();
      try (Storage storage = open(url)) {
        catchUp(storage, raw);
      }
    }
  }

  /**
   * Measures appends at the maximum rate and returns the rate of messages without a key.
   */
  private double append(Storage storage, RawDatabase raw) throws Exception {
    Turns bare = new Turns();
    Turns plain = new Turns();
    Turns keyed = new Turns();
    long groups = Stores.groups(storage);
    for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
      bare.add(turn, raw.insert(RAW_BATCH, 0, TURN));
      plain.add(turn, Stores.append(storage, PLAIN, WINDOW, 0, TURN));
      keyed.add(turn, Stores.append(storage, KEYED, WINDOW, 0, TURN));
      groups = turn < 0 ? Stores.groups(storage) : groups;
    }
    long rows = plain.sum().operations() + keyed.sum().operations();
    setup.print("raw insert, %d rows a commit  %s%n", RAW_BATCH, bare.sum());
    print("append, window " + WINDOW, plain, bare);
    print("append with key index", keyed, bare);
    setup.print("  %d rows a commit%n", rows / (Stores.groups(storage) - groups));
    return plain.sum().perSecond();
  }

  /**
   * Measures the acknowledgement latency at a given rate and compares it with raw commits of the same number of rows. There are two baselines: the duration of the commit itself, and the latency from the time at which the commit was due. The latter applies to callers that do not slow down after a slow commit, such as the engine's callers.
   */
  private void halfLoad(Storage storage, RawDatabase raw, double rate) throws Exception {
    Turns bare = new Turns();
    Turns due = new Turns();
    Turns engine = new Turns();
    int batch = 1;
    for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
      long groups = Stores.groups(storage);
      Measurement engineTurn = Stores.append(storage, PLAIN, 2 * WINDOW, rate, TURN);
      groups = Stores.groups(storage) - groups;
      batch = (int) Math.max(1, engineTurn.operations() / groups);
      Histogram fromDue = new Histogram(3);
      Measurement bareTurn = raw.insert(batch, rate, TURN, fromDue);
      engine.add(turn, engineTurn);
      bare.add(turn, bareTurn);
      due.add(turn, bareTurn.withLatency(fromDue));
    }
    setup.print("raw commit of %d rows, paced  %s%n", batch, bare.sum());
    setup.print("  from when it was due        %s%n", due.sum());
    setup.print(
        "acknowledgement, half load    %s   = p99 in the median turn %.2f of a raw commit's,"
            + " %.2f of one's from when it was due; over all turns %.2f and %.2f%n",
        engine.sum(),
        engine.medianRatio(bare, 99),
        engine.medianRatio(due, 99),
        engine.sum().millis(99) / bare.sum().millis(99),
        engine.sum().millis(99) / due.sum().millis(99));
  }

  /**
   * Repeatedly reads all queues from the first to the last, page by page.
   */
  private void catchUp(Storage storage, RawDatabase raw) throws SQLException {
    Turns bare = new Turns();
    Turns engine = new Turns();
    int number = 0;
    long offset = 0;
    for (int turn = -2 * WARM_UP_TURNS; turn < turns; turn++) {
      bare.add(turn, raw.select(PAGE.maxMessages(), TURN));
      Turns engineTurn = new Turns();
      Duration left = TURN;
      while (left.isPositive()) {
        QueueId queue = new QueueId(TOPIC, number);
        Measurement part = Stores.read(storage, queue, offset, PAGE, left);
        engineTurn.add(part);
        left = left.minusNanos(part.nanos());
        number = left.isPositive() ? (number + 1) % Stores.QUEUES : number;
        offset = left.isPositive() ? 0 : offset + part.operations();
      }
      engine.add(turn, engineTurn.sum());
    }
    setup.print("raw select, %d rows a page   %s%n", PAGE.maxMessages(), bare.sum());
    print("catch-up read", engine, bare);
  }

  private void print(String what, Turns engine, Turns bare) {
    setup.print("%-29s %s%n", what, engine.beside(bare, "raw"));
  }

  private Storage open(String url) {
    Path folder = setup.directory().resolve("jdbc");
    return Stores.open("jdbc", folder, Durability.DURABLE, Map.of("url", url));
  }
}
