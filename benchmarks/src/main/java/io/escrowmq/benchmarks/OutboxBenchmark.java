package io.escrowmq.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.Measurement;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Turns;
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
 * Measures the cost of a message in a Spring application's PostgreSQL transactions. The variants run in alternating rounds: no message, a message sent by the starter, and a hand-written outbox.
 */
record OutboxBenchmark(Setup setup, int turns) {

  private static final int THREADS = 10;
  private static final int ACCOUNTS = 10_000;
  private static final int WARM_UP_TURNS = 8;
  private static final Duration TURN = Duration.ofSeconds(2);
  private static final String BY_HAND = "outbox by hand";
  private static final byte[] BODY = new byte[1024];

  OutboxBenchmark(Setup setup) {
    this(setup, Math.toIntExact(setup.length().toSeconds()));
  }

  /**
   * A variant of sending.
   * @param message sends a message within a transaction
   * @param done whether the server has received all messages
   */
  private record Way(
      String name, Runnable message, BooleanSupplier done, Turns taken, List<ProcessorTime> used) {

    Way(String name, Runnable message, BooleanSupplier done) {
      this(name, message, done, new Turns(), new ArrayList<>());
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
          Setup.server(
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
        HandMadeOutbox byHand = new HandMadeOutbox(sql, transaction, server.nameServer())) {
      EscrowTemplate enqueued = new EscrowTemplate(enqueue, new ByteArrayMessageConverter());
      EscrowTemplate held = new EscrowTemplate(half, new ByteArrayMessageConverter());
      List<Way> ways =
          List.of(
              new Way("no message", () -> {}, () -> true),
              new Way(BY_HAND, () -> byHand.add("by-hand", BODY), byHand::isEmpty),
              new Way(
                  "starter, enqueue", () -> enqueued.send("enqueued", BODY), () -> isMoved(sql)),
              new Way("starter, half", () -> held.send("held", BODY), () -> true));
      takeTurns(ways, sql, transaction, server);
      print(ways);
    }
  }

  private void takeTurns(
      List<Way> ways, JdbcTemplate sql, TransactionTemplate transaction, ServerProcess server)
      throws Exception {
    ProcessHandle postmaster = postmaster(sql);
    for (int turn = -WARM_UP_TURNS; turn < turns; turn++) {
      for (Way way : ways) {
        ProcessorTime before = ProcessorTime.now(postmaster, server);
        Measurement measured =
            transactions(
                way,
                () ->
                    transaction.executeWithoutResult(status -> {
                      pay(sql);
                      way.message().run();
                    }));
        ProcessorTime used = ProcessorTime.now(postmaster, server).since(before);
        if (turn >= 0) {
          way.taken().add(measured);
          way.used().add(used);
        }
      }
    }
  }

  private static boolean isMoved(JdbcTemplate sql) {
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
   * Runs transactions at the maximum rate. The measurement ends when the server has received the last message.
   */
  private static Measurement transactions(Way way, Runnable transaction) throws Exception {
    long begin = System.nanoTime();
    Measurement load =
        new ClientLoad(TURN)
            .measure(
                THREADS,
                () -> {
                  transaction.run();
                  return 1;
                });
    while (!way.done().getAsBoolean()) {
      LockSupport.parkNanos(2_000_000);
    }
    return new Measurement(
        load.operations(), load.bytes(), System.nanoTime() - begin, load.latency());
  }

  private void print(List<Way> ways) {
    setup.print(
        "%ntransactions on PostgreSQL: %d threads, a message of %d bytes in each, %d turns of %d s;"
            + " a turn ends when the server has all messages%n%39s %9s   %s%n",
        THREADS,
        BODY.length,
        turns,
        TURN.toSeconds(),
        "p50 ms",
        "p99 ms",
        "processor time of each: application + database + server, us");
    Turns byHand =
        ways.stream().filter(way -> way.name().equals(BY_HAND)).findFirst().orElseThrow().taken();
    for (Way way : ways) {
      Measurement sum = way.taken().sum();
      ProcessorTime used = way.used().stream().reduce(ProcessorTime::plus).orElseThrow();
      double application = sum.micros(used.application());
      double database = sum.micros(used.database());
      double server = sum.micros(used.server());
      setup.print(
          "%-18s %,8.0f/s %9.2f %9.2f   %4.0f + %4.0f + %4.0f = %4.0f   %.2f of the outbox's rate,"
              + " median turn%n",
          way.name(),
          sum.perSecond(),
          sum.millis(50),
          sum.millis(99),
          application,
          database,
          server,
          application + database + server,
          way.taken().medianRatio(byHand));
    }
  }
}
