package io.escrowmq.benchmarks.transfer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The tables of the debiting and the crediting bank, with the statements of the README's example.
 * Counts a transfer when its credit has committed. Thread-safe.
 */
final class BankLedger implements TransactionExecutionListener {

  static final int ACCOUNTS = 10_000;

  /** Bounds the transfers between debit and credit, so that both banks work during a round. */
  private static final int MAX_IN_FLIGHT = 1_000;

  private static final long CREDIT_TIMEOUT_SECONDS = 60;

  private final JdbcTemplate sql;
  private final JdbcTransactionManager manager;
  private final TransactionTemplate transaction;
  private final Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
  private final AtomicLong started = new AtomicLong();
  private final Recorder latency = new Recorder(3);
  private final Map<Thread, List<BankTransfer>> uncommittedCredits = new ConcurrentHashMap<>();

  /** Creates the tables in the pool's schema. */
  BankLedger(DataSource pool) {
    sql = new JdbcTemplate(pool);
    manager = new JdbcTransactionManager(pool);
    manager.addListener(this);
    transaction = new TransactionTemplate(manager);
    String accounts =
        IntStream.range(0, ACCOUNTS)
            .mapToObj(owner -> "(" + owner + ", 0)")
            .collect(Collectors.joining(", "));
    for (String bank : List.of("debit", "credit")) {
      sql.execute(
          "create table " + bank + "_account (owner int primary key, cents bigint not null)");
      sql.execute("insert into " + bank + "_account values " + accounts);
      sql.execute("create table " + bank + " (id bigint primary key, owner int, cents bigint)");
    }
  }

  JdbcTemplate sql() {
    return sql;
  }

  DataSource pool() {
    return Objects.requireNonNull(sql.getDataSource());
  }

  JdbcTransactionManager manager() {
    return manager;
  }

  void inTransaction(Runnable work) {
    transaction.executeWithoutResult(_ -> work.run());
  }

  /** Returns a transfer from one of the first accounts to any account. */
  BankTransfer nextTransfer(int debitedAccounts) throws InterruptedException {
    acquire(1);
    ThreadLocalRandom random = ThreadLocalRandom.current();
    return new BankTransfer(
        started.incrementAndGet(),
        random.nextInt(debitedAccounts),
        random.nextInt(ACCOUNTS),
        random.nextInt(1, 1_000),
        System.nanoTime());
  }

  /** Debits the account and sends the message, in one transaction. */
  void debit(BankTransfer transfer, Runnable send) {
    inTransaction(() -> {
      sql.update(
          "update debit_account set cents = cents - ? where owner = ?",
          transfer.cents(),
          transfer.from());
      sql.update(
          "insert into debit values (?, ?, ?)", transfer.id(), transfer.from(), transfer.cents());
      send.run();
    });
  }

  /** Credits the account in the caller's transaction. */
  void credit(BankTransfer transfer) {
    sql.update(
        "insert into credit values (?, ?, ?)", transfer.id(), transfer.to(), transfer.cents());
    sql.update(
        "update credit_account set cents = cents + ? where owner = ?",
        transfer.cents(),
        transfer.to());
    uncommittedCredits
        .computeIfAbsent(Thread.currentThread(), _ -> new ArrayList<>())
        .add(transfer);
  }

  @Override
  public void afterCommit(TransactionExecution execution, @Nullable Throwable failure) {
    List<BankTransfer> credits = uncommittedCredits.remove(Thread.currentThread());
    if (credits != null && failure == null) {
      credits.forEach(credit -> latency.recordValue(System.nanoTime() - credit.startNanos()));
      inFlight.release(credits.size());
    }
  }

  @Override
  public void afterRollback(TransactionExecution execution, @Nullable Throwable failure) {
    uncommittedCredits.remove(Thread.currentThread());
  }

  /** Waits until all transfers are credited, and returns the latencies since the last call. */
  Histogram awaitCredits() throws InterruptedException {
    acquire(MAX_IN_FLIGHT);
    inFlight.release(MAX_IN_FLIGHT);
    return latency.getIntervalHistogram();
  }

  private void acquire(int transfers) throws InterruptedException {
    if (!inFlight.tryAcquire(transfers, CREDIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          "transfers were not credited within " + CREDIT_TIMEOUT_SECONDS + " s");
    }
  }

  /**
   * Returns the number of transfers.
   *
   * @throws IllegalStateException unless each was debited and credited once, with the same amount
   */
  long recount() {
    long pairs = number("select count(*) from debit join credit using (id, cents)");
    long balance =
        number("select sum(cents) from debit_account")
            + number("select sum(cents) from credit_account");
    if (pairs != started.get() || balance != 0) {
      throw new IllegalStateException(
          "%s of %s transfers are booked in both banks, and the balances are off by %s cents"
              .formatted(pairs, started, balance));
    }
    return pairs;
  }

  long number(String query) {
    return Objects.requireNonNull(sql.queryForObject(query, Long.class));
  }
}
