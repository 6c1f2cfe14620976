package io.escrowmq.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.RoundResults;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.dev.postgres.DevPostgres;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.Outboxes;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.WatchedTransactions;
import io.escrowmq.storage.jdbc.intake.IntakeSchema;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Measures the cost of a message in a Spring application's PostgreSQL transactions. The variants
 * run in alternating rounds: no message, a message sent by the starter, and a hand-written outbox.
 */
record OutboxBenchmark(BenchmarkSetup setup, int rounds) {

  private static final int THREADS = 10;
  private static final int ACCOUNTS = 10_000;
  private static final int WARM_UP_ROUNDS = 8;
  private static final Duration ROUND_DURATION = Duration.ofSeconds(2);
  private static final String BY_HAND = "outbox by hand";
  private static final byte[] BODY = new byte[1024];

  OutboxBenchmark(BenchmarkSetup setup) {
    this(setup, Math.toIntExact(setup.length().toSeconds()));
  }

  /**
   * One of the compared ways to send a message in a transaction, with its measured results.
   *
   * @param message sends a message within a transaction
   * @param done whether the server has received all messages
   */
  private record SendVariant(
      String name,
      Runnable message,
      BooleanSupplier done,
      RoundResults results,
      List<CpuTimes> used) {

    SendVariant(String name, Runnable message, BooleanSupplier done) {
      this(name, message, done, new RoundResults(), new ArrayList<>());
    }
  }

  void run() throws Exception {
    try (DevPostgres postgres = DevPostgres.start();
        HikariDataSource source = new HikariDataSource()) {
      source.setJdbcUrl(postgres.url("bank"));
      source.setMaximumPoolSize(2 * THREADS);
      JdbcTemplate sql = new JdbcTemplate(source);
      sql.execute(IntakeSchema.script("postgresql", "bank"));
      BusinessDatabase database = new BusinessDatabase(source);
      database.createTables();
      sql.execute(
          "create table account (id int primary key, cents bigint not null) with (fillfactor ="
              + " 70)");
      sql.update("insert into account select i, 1000 from generate_series(1, ?) i", ACCOUNTS);
      sql.execute(
          "create table payment (id bigint generated always as identity primary key, account int"
              + " not null, cents bigint not null)");
      try (ServerProcess server =
          BenchmarkSetup.server(
              setup.folder("outbox"),
              ServerFlags.broker(),
              List.of("--escrowmq.intake.bank.url=" + postgres.url("bank")))) {
        compare(source, database, server);
      }
    }
  }

  private void compare(DataSource source, BusinessDatabase database, ServerProcess server)
      throws Exception {
    JdbcTransactionManager manager = new JdbcTransactionManager(source);
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    TransactionTemplate transaction = new TransactionTemplate(manager);
    JdbcTemplate sql = new JdbcTemplate(source);
    try (Outbox enqueue = outbox(server, TransactionMode.ENQUEUE, database);
        Outbox half = outbox(server, TransactionMode.HALF, database);
        HandWrittenOutbox byHand = new HandWrittenOutbox(sql, transaction, server.nameServer())) {
      EscrowTemplate enqueued = new EscrowTemplate(enqueue, new ByteArrayMessageConverter());
      EscrowTemplate held = new EscrowTemplate(half, new ByteArrayMessageConverter());
      List<SendVariant> variants =
          List.of(
              new SendVariant("no message", () -> {}, () -> true),
              new SendVariant(BY_HAND, () -> byHand.add("by-hand", BODY), byHand::isEmpty),
              new SendVariant(
                  "starter, enqueue",
                  () -> enqueued.send("enqueued", BODY),
                  () -> isIntakeEmpty(sql)),
              new SendVariant("starter, half", () -> held.send("held", BODY), () -> true));
      runRounds(variants, sql, transaction, server);
      print(variants);
    }
  }

  private void runRounds(
      List<SendVariant> variants,
      JdbcTemplate sql,
      TransactionTemplate transaction,
      ServerProcess server)
      throws Exception {
    ProcessHandle postmaster = postmaster(sql);
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      for (SendVariant variant : variants) {
        CpuTimes before = CpuTimes.now(postmaster, server);
        LoadResult measured =
            transactions(
                variant,
                () ->
                    transaction.executeWithoutResult(status -> {
                      pay(sql);
                      variant.message().run();
                    }));
        CpuTimes used = CpuTimes.now(postmaster, server).since(before);
        if (round >= 0) {
          variant.results().add(measured);
          variant.used().add(used);
        }
      }
    }
  }

  private static boolean isIntakeEmpty(JdbcTemplate sql) {
    return Boolean.TRUE.equals(
        sql.queryForObject("select not exists (select 1 from escrow_intake)", Boolean.class));
  }

  static Outbox outbox(ServerProcess server, TransactionMode mode, BusinessDatabase database) {
    return Outboxes.create(
        ServerAddress.of(server.nameServer()), "bench-" + mode, mode, Optional.of(database));
  }

  private static ProcessHandle postmaster(JdbcTemplate sql) {
    Long backend = sql.queryForObject("select pg_backend_pid()", Long.class);
    return ProcessHandle.of(backend == null ? 0 : backend)
        .flatMap(ProcessHandle::parent)
        .orElseThrow();
  }

  private static void pay(JdbcTemplate sql) {
    int account = 1 + ThreadLocalRandom.current().nextInt(ACCOUNTS);
    sql.update("update account set cents = cents - 1 where id = ?", account);
    sql.update("insert into payment (account, cents) values (?, 1)", account);
  }

  /**
   * Runs transactions at the maximum rate. The measurement ends when the server has received the
   * last message.
   */
  private static LoadResult transactions(SendVariant variant, Runnable transaction)
      throws Exception {
    long begin = System.nanoTime();
    LoadResult load =
        new ClientLoad(ROUND_DURATION)
            .measure(
                THREADS,
                () -> {
                  transaction.run();
                  return 1;
                });
    while (!variant.done().getAsBoolean()) {
      LockSupport.parkNanos(2_000_000);
    }
    return new LoadResult(
        load.operations(), load.bytes(), System.nanoTime() - begin, load.latency());
  }

  private void print(List<SendVariant> variants) {
    setup.print(
        "%ntransactions on PostgreSQL: %d threads, a message of %d bytes in each, %d rounds"
            + " of %d s; a round ends when the server has all messages%n%39s %9s   %s%n",
        THREADS,
        BODY.length,
        rounds,
        ROUND_DURATION.toSeconds(),
        "p50 ms",
        "p99 ms",
        "processor time of each: application + database + server, us");
    RoundResults byHand =
        variants.stream()
            .filter(variant -> variant.name().equals(BY_HAND))
            .findFirst()
            .orElseThrow()
            .results();
    for (SendVariant variant : variants) {
      LoadResult sum = variant.results().sum();
      CpuTimes used = variant.used().stream().reduce(CpuTimes::plus).orElseThrow();
      double application = sum.cpuMicrosPerOperation(used.application());
      double database = sum.cpuMicrosPerOperation(used.database());
      double server = sum.cpuMicrosPerOperation(used.server());
      setup.print(
          "%-18s %,8.0f/s %9.2f %9.2f   %4.0f + %4.0f + %4.0f = %4.0f   %.2f of the"
              + " outbox's rate, median round%n",
          variant.name(),
          sum.perSecond(),
          sum.millis(50),
          sum.millis(99),
          application,
          database,
          server,
          application + database + server,
          variant.results().medianRatio(byHand));
    }
  }
}
