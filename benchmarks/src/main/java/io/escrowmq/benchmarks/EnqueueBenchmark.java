package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.storage.jdbc.intake.IntakeSchema;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;

/**
 * Measures the cost of enqueuing a message in an application's database transaction, by alternating
 * rounds with and without a message. Also measures the latency until the official client receives
 * the message.
 */
record EnqueueBenchmark(BenchmarkSetup setup, int rounds) {

  private static final int CLIENTS = 16;
  private static final int BODY_BYTES = 1024;
  private static final int WARM_UP_ROUNDS = 3;
  private static final Duration ROUND_DURATION = Duration.ofSeconds(2);

  EnqueueBenchmark(BenchmarkSetup setup) {
    this(setup, Math.toIntExact(setup.length().toSeconds()));
  }

  void run() throws Exception {
    try (DevPostgres postgres = DevPostgres.start()) {
      String bank = postgres.url("bank");
      for (String schema : List.of("bank", "unmoved", "calling")) {
        postgres.url(schema);
      }
      try (BankLoad load = new BankLoad(bank, CLIENTS, BODY_BYTES)) {
        for (String schema : List.of("bank", "unmoved", "calling")) {
          load.execute(IntakeSchema.script("postgresql", schema));
        }
        load.execute("insert into calling.escrow_intake_mover values (0, true)");
        try (ServerProcess _ = server(postgres)) {
          rates(load);
        }
        try (ServerProcess server = server(postgres)) {
          latencies(load, server);
        }
      }
    }
  }

  private ServerProcess server(DevPostgres postgres) {
    return BenchmarkSetup.server(
        setup.directory().resolve("enqueue"),
        List.of("-Xmx768m"),
        List.of(
            "--escrowmq.storage.type=jdbc",
            "--escrowmq.storage.jdbc.url=" + postgres.url("mq"),
            "--escrowmq.intake.bank.schema=bank"));
  }

  /** A variant of the transfer and its measured rounds. */
  private record TransferVariant(String name, String enqueue, RoundResults results) {
    TransferVariant(String name, String enqueue) {
      this(name, enqueue, new RoundResults());
    }
  }

  private void rates(BankLoad load) throws Exception {
    List<TransferVariant> variants =
        List.of(
            new TransferVariant("plain transfer", ""),
            new TransferVariant("with enqueue, intake stopped", enqueue("unmoved")),
            new TransferVariant("  and a NOTIFY in each commit", enqueue("calling")),
            new TransferVariant("with enqueue, server moves", enqueue("bank")));
    setup.print(
        "%nenqueue on PostgreSQL: %d clients, bodies of %d bytes, rounds of %d s, load"
            + " average %.1f%n",
        CLIENTS,
        BODY_BYTES,
        ROUND_DURATION.toSeconds(),
        ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage());
    long left = 0;
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      for (TransferVariant variant : variants) {
        variant.results().add(round, load.transfers(variant.enqueue(), ROUND_DURATION));
        left = Math.max(left, load.count("bank.escrow_intake"));
        clearIntakeTables(load);
      }
    }
    RoundResults plain = variants.getFirst().results();
    for (TransferVariant variant : variants) {
      setup.print("%-32s %s%n", variant.name(), variant.results().formatAgainst(plain, "plain"));
    }
    setup.print("  at most %d rows were pending at the end of a round%n", left);
  }

  /**
   * Empties the intake tables, in which enqueued messages wait for the server, so that leftover
   * rows do not slow down the next round.
   */
  private static void clearIntakeTables(BankLoad load) throws SQLException {
    load.execute("truncate unmoved.escrow_intake, calling.escrow_intake");
    while (load.count("bank.escrow_intake") > 0) {
      LockSupport.parkNanos(10_000_000);
    }
  }

  private void latencies(BankLoad load, ServerProcess server) throws Exception {
    Histogram seen = new ConcurrentHistogram(3);
    AtomicLong received = new AtomicLong();
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer("enqueue-bench");
    consumer.setNamesrvAddr(server.nameServer());
    consumer.subscribe("bench", "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, _) -> {
              long now = System.nanoTime();
              messages.forEach(message -> {
                long sent = ByteBuffer.wrap(message.getBody()).getLong();
                if (sent != 0) {
                  seen.recordValue(Math.max(1, now - sent));
                  received.incrementAndGet();
                }
              });
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    try {
      // Measure one message every 5 s both first and last: on a new server, much of the time is
      // spent in code that the JVM has not compiled yet.
      Duration rare = Duration.ofSeconds(5L * rounds);
      paced(load, received, 2, Duration.ofSeconds(5));
      seen.reset();
      print("one every 5 s, new server", paced(load, received, 0.2, rare), seen);
      print("200 a second", paced(load, received, 200, ROUND_DURATION.multipliedBy(rounds)), seen);
      print("20 a second", paced(load, received, 20, ROUND_DURATION.multipliedBy(rounds)), seen);
      print("one every 5 s", paced(load, received, 0.2, rare), seen);
    } finally {
      consumer.shutdown();
    }
  }

  /** Prints the recorded latencies and resets the histogram. */
  private void print(String rate, long sent, Histogram seen) {
    setup.print(
        "transaction start to consumer's listener, %-26s %6d messages  p50 %7.2f  p99 %7.2f"
            + "  max %7.2f ms%n",
        rate,
        sent,
        seen.getValueAtPercentile(50) / 1e6,
        seen.getValueAtPercentile(99) / 1e6,
        seen.getMaxValue() / 1e6);
    seen.reset();
  }

  /**
   * Sends at the given rate and waits for the last message. Each message carries the start time of
   * its transaction.
   */
  private static long paced(BankLoad load, AtomicLong received, double rate, Duration length)
      throws SQLException {
    long begin = System.nanoTime();
    long before = received.get();
    long sent = 0;
    long stepNs = (long) (1e9 / rate);
    while (System.nanoTime() - begin < length.toNanos()) {
      LockSupport.parkNanos(begin + sent * stepNs - System.nanoTime());
      byte[] body = new byte[BODY_BYTES];
      ByteBuffer.wrap(body).putLong(System.nanoTime());
      load.transfer(enqueue("bank"), body);
      sent++;
    }
    long deadline = System.nanoTime() + Duration.ofSeconds(30).toNanos();
    while (received.get() - before < sent && System.nanoTime() < deadline) {
      LockSupport.parkNanos(5_000_000);
    }
    if (received.get() - before != sent) {
      throw new IllegalStateException(
          sent + " messages were enqueued but " + (received.get() - before) + " were received");
    }
    return sent;
  }

  private static String enqueue(String schema) {
    return "select " + schema + ".escrowmq_send('bench', ?::bytea)";
  }
}
