package io.escrowmq.benchmarks.transfer;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.harness.BenchmarkDatabase;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.transfer.TransferSides.RunningSide;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.boot.logging.LoggingSystem;

/** Runs {@code ./mq bench transfer}. {@code benchmarks/methodology.md} describes the method. */
public final class TransferBenchmark {

  public static final String USAGE =
      """
      options of transfer:
        --database NAME      postgresql (default), or mysql: the mysqld that MQ_MYSQLD names or the PATH has
        --what PARTS         spread (10,000 accounts), hot (one debited account), latency, drain; on request also bytes
                             (the growth of the tables on PostgreSQL), and ladder (the cost of each part of the product)
        --side NAMES         local (no broker), kafka, kafka-batch, outbox, outbox-batch, outbox-shared, kafka-jpa and
                             outbox-jpa (with entities), half, half-jdbc and outbox-jdbc (the broker's store is in the database),
                             outbox-keyed (the debited account is the ordering key)
        --rung NAMES         ladder: hand-written, inbox-table, outbox-table, client, relay, kept-batches, conversion,
                             send-hooks, container, listener-hooks, checkpoints, observations
        --seconds N          measured time of each side in each part, in five turns (default 8); a ratio is their median
        --warm-seconds N     warm-up of each side (default 16)
        --rows N             drain: waiting outbox rows (default 1000000)
        --poll-ms N          poll interval of the relay for Kafka (default 10); with 0, each commit wakes the relay
        --kafka-partitions N partitions, each with a consumer thread; --kafka-set 'K=V K=V': settings of the producer
      """;

  private static final int THREADS = 16;
  private static final int TURNS = 5;

  /** A prime, so that transfers do not start in step with a poll interval. */
  private static final int LIGHT_LOAD_PER_SECOND = 47;

  private final BenchmarkSetup setup;
  private final Duration warmUp;
  private final boolean postgres;
  private final List<String> parts;
  private final List<String> sideNames;
  private final List<String> rungNames;

  /**
   * Reads the options.
   *
   * @throws IllegalArgumentException if an option is invalid
   */
  public TransferBenchmark(BenchmarkSetup setup) {
    this.setup = setup;
    this.warmUp = Duration.ofSeconds(setup.number("warm-seconds", 16));
    this.postgres =
        switch (setup.option("database", "postgresql")) {
          case "postgresql" -> true;
          case "mysql" -> false;
          default -> throw new IllegalArgumentException("--database takes postgresql or mysql");
        };
    String what = setup.option("what", "spread,hot,latency,drain");
    this.parts =
        BenchmarkSetup.chosen(
            Map.of("what", what),
            "what",
            List.of("spread", "hot", "latency", "drain", "bytes", "ladder"));
    if (!postgres && parts.contains("bytes")) {
      throw new IllegalArgumentException("--what bytes needs --database postgresql");
    }
    if (parts.contains("ladder") && parts.size() > 1) {
      throw new IllegalArgumentException("--what ladder starts its own sides; run it alone");
    }
    this.rungNames =
        BenchmarkSetup.chosen(
            setup.options(), "rung", Stream.of(Rung.values()).map(Rung::label).toList());
    this.sideNames = BenchmarkSetup.chosen(setup.options(), "side", TransferSides.NAMES);
  }

  /** Fails if a recount finds a lost or repeated transfer. */
  public void run() throws Exception {
    KafkaModule.configureLogging(setup.directory());
    System.setProperty(LoggingSystem.SYSTEM_PROPERTY, LoggingSystem.NONE);
    try (BenchmarkDatabase database =
            postgres ? BenchmarkDatabase.postgres() : BenchmarkDatabase.mySql();
        TransferCostMeter meter = new TransferCostMeter(database);
        TransferSides sides = new TransferSides(setup, database)) {
      if (parts.contains("ladder")) {
        climb(sides, meter);
      } else if (!parts.equals(List.of("drain"))) {
        List<RunningSide> running = new ArrayList<>();
        for (String name : sideNames) {
          running.add(sides.start(name));
        }
        compare(running, meter);
      }
      if (parts.contains("drain")) {
        try (HikariDataSource pool = database.newPool("backlog")) {
          int rows = setup.number("rows", 1_000_000);
          double rate = new OutboxDrain(pool, sides.server(List.of()).nameServer()).measure(rows);
          setup.print("%n%,d waiting outbox rows drained at %,.0f/s%n", rows, rate);
        }
      }
    }
  }

  private void climb(TransferSides sides, TransferCostMeter meter) throws Exception {
    Map<Rung, RunningSide> running = new EnumMap<>(Rung.class);
    for (Rung rung : Rung.values()) {
      if (rungNames.contains(rung.label())) {
        running.put(rung, sides.start(rung));
      }
    }
    new TransferLadder(setup, meter, THREADS, running).run(warmUp);
    printRecount(List.copyOf(running.values()));
  }

  private void compare(List<RunningSide> sides, TransferCostMeter meter) throws Exception {
    new TransferRounds(
            sides, meter, new ClientLoad(warmUp.dividedBy(TURNS)), THREADS, BankLedger.ACCOUNTS)
        .run(TURNS);
    ClientLoad full = new ClientLoad(setup.length().dividedBy(TURNS));
    printRecount(sides);
    sides.forEach(TransferBenchmark::requireRepairs);
    measure(
        "spread",
        "10,000 accounts, 16 threads",
        new TransferRounds(sides, meter, full, THREADS, BankLedger.ACCOUNTS));
    measure(
        "hot",
        "one debited account, 16 threads",
        new TransferRounds(sides, meter, full, THREADS, 1));
    measure(
        "latency",
        "light load; the ratios are of p50",
        new TransferRounds(
            sides, meter, full.paced(LIGHT_LOAD_PER_SECOND), 1, BankLedger.ACCOUNTS));
    if (parts.contains("bytes")) {
      for (RunningSide side : sides) {
        TransferFootprint.print(setup, side);
      }
    }
    printRecount(sides);
  }

  /** Fails if a side that is measured with the repairs does not write their tables. */
  private static void requireRepairs(RunningSide side) {
    if (side.name().startsWith("outbox")) {
      for (String table : List.of("escrow_outbox_sent", "escrow_inbox_checkpoint")) {
        if (side.ledger().number("select count(*) from " + table) == 0) {
          throw new IllegalStateException(side.name() + " has written no row to " + table);
        }
      }
    }
  }

  private void measure(String part, String title, TransferRounds rounds) throws Exception {
    if (parts.contains(part)) {
      rounds.run(TURNS);
      rounds.print(setup, title);
    }
  }

  private void printRecount(List<RunningSide> sides) {
    long transfers = sides.stream().mapToLong(side -> side.ledger().recount()).sum();
    ManagementFactory.getMemoryMXBean().gc();
    setup.print(
        "%n%,d transfers so far, each booked once in both banks; live heap %.1f MB%n",
        transfers, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed() / 1e6);
  }
}
