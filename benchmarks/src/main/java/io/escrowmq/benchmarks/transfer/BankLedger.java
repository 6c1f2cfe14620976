package io.escrowmq.benchmarks.transfer;

import com.zaxxer.hikari.HikariDataSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.function.SingletonSupplier;

/**
 * The tables of the debiting and the crediting bank, with the README's statements or with entities.
 * Counts a transfer when its credit has committed. Thread-safe.
 */
final class BankLedger implements TransactionExecutionListener {

  static final int ACCOUNTS = 10_000;

  /** Bounds the transfers between debit and credit, so that both banks work during a round. */
  private static final int MAX_IN_FLIGHT = 1_000;

  private static final long CREDIT_TIMEOUT_SECONDS = 60;

  private final JdbcTemplate sql;
  private final JdbcTemplate unpooled;
  private final @Nullable Supplier<BankEntities> entities;
  private final Supplier<TransactionTemplate> transaction =
      SingletonSupplier.<TransactionTemplate>of(this::newTransaction)::obtain;
  private final Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
  private final AtomicLong started = new AtomicLong();
  private final Recorder latency = new Recorder(3);
  private final Map<Thread, List<BankTransfer>> uncommittedCredits = new ConcurrentHashMap<>();

  private volatile BeanPostProcessor postProcessor = new BeanPostProcessor() {};

  /** Creates the tables in the pool's schema. */
  BankLedger(HikariDataSource pool, boolean jpa) {
    sql = new JdbcTemplate(pool);
    unpooled = new JdbcTemplate(new DriverManagerDataSource(pool.getJdbcUrl()));
    entities =
        jpa
            ? SingletonSupplier.<BankEntities>of(() -> new BankEntities(pool, postProcessor))
                ::obtain
            : null;
    String accounts =
        IntStream.range(0, ACCOUNTS)
            .mapToObj(owner -> "(" + owner + ", 0)")
            .collect(Collectors.joining(", "));
    for (String bank : List.of("debit", "credit")) {
      define("create table " + bank + "_account (owner int primary key, cents bigint not null)");
      define("insert into " + bank + "_account values " + accounts);
      define("create table " + bank + " (id bigint primary key, owner int, cents bigint)");
    }
  }

  private TransactionTemplate newTransaction() {
    AbstractPlatformTransactionManager manager =
        entities == null ? new JdbcTransactionManager(pool()) : entities.get().manager();
    manager.addListener(this);
    return new TransactionTemplate(manager);
  }

  /** Runs a statement that prepares the tables. */
  void define(String statement) {
    unpooled.execute(statement);
  }

  /** Returns the entities of a JPA side. */
  Optional<BankEntities> entities() {
    return Optional.ofNullable(entities).map(Supplier::get);
  }

  JdbcTemplate sql() {
    return sql;
  }

  DataSource pool() {
    return Objects.requireNonNull(sql.getDataSource());
  }

  /** Like {@link #manager()}, as the first use. JPA's factory is processed as a bean would be. */
  PlatformTransactionManager manager(BeanPostProcessor starter) {
    postProcessor = starter;
    return manager();
  }

  PlatformTransactionManager manager() {
    return Objects.requireNonNull(transaction.get().getTransactionManager());
  }

  void inTransaction(Runnable work) {
    transaction.get().executeWithoutResult(_ -> work.run());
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
      if (entities != null) {
        entities.get().debit(transfer);
      } else {
        sql.update(
            "update debit_account set cents = cents - ? where owner = ?",
            transfer.cents(),
            transfer.from());
        sql.update(
            "insert into debit values (?, ?, ?)", transfer.id(), transfer.from(), transfer.cents());
      }
      send.run();
    });
  }

  /** Credits the account in the caller's transaction. */
  void credit(BankTransfer transfer) {
    if (entities != null) {
      entities.get().credit(transfer);
    } else {
      sql.update(
          "insert into credit values (?, ?, ?)", transfer.id(), transfer.to(), transfer.cents());
      sql.update(
          "update credit_account set cents = cents + ? where owner = ?",
          transfer.cents(),
          transfer.to());
    }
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
