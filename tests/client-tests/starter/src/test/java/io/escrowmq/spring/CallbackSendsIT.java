package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.spring.setup.EscrowBeans;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A send after a commit is refused. After a rollback or a read-only transaction, it commits a row,
 * even on a pool of one.
 */
@ExtendWith(TestServer.class)
class CallbackSendsIT {

  private final HikariDataSource pool = new HikariDataSource();
  private final LocalContainerEntityManagerFactoryBean entities =
      new LocalContainerEntityManagerFactoryBean();
  private TestServer.Running running;
  private JdbcTemplate observer;

  @BeforeEach
  void createTables(TestServer.Running server) throws SQLException {
    running = server;
    pool.setJdbcUrl(server.postgres().url("c" + UUID.randomUUID().toString().replace("-", "")));
    pool.setMaximumPoolSize(1);
    observer = new JdbcTemplate(new DriverManagerDataSource(pool.getJdbcUrl()));
    SendingApplication.withTables(new ApplicationDatabase(observer.getDataSource()));
    observer.execute(
        """
        create table written (id serial, text text);
        create table debit (cents int check (cents > 0));
        create function record() returns trigger language plpgsql as
          $$ begin insert into written (text) values (convert_from(new.body, 'UTF8')); return new; end $$;
        create trigger record after insert on escrow_outbox for each row execute function record()
        """);
  }

  @AfterEach
  void close() {
    entities.destroy();
    pool.close();
  }

  @ParameterizedTest
  @CsvSource({"false, false, false", "false, true, true", "true, true, false", "true, false, true"})
  void everyCallbackWritesARow(boolean jpa, boolean autoCommit, boolean lazy) {
    pool.setAutoCommit(autoCommit);
    DataSource source = lazy ? new LazyConnectionDataSourceProxy(pool) : pool;
    try (SendingApplication bank =
        application(source, jpa ? jpa(source) : new DataSourceTransactionManager(source))) {
      // The second send follows a joined method, which clears Spring's record of the transaction.
      List<Consumer<String>> senders =
          List.of(
              text -> bank.commit(() -> bank.send(text)),
              bank::send,
              text -> within(bank, Propagation.SUPPORTS, () -> bank.send(text)),
              text -> within(bank, Propagation.NOT_SUPPORTED, () -> bank.send(text)),
              text -> bank.to(bank.name).sendAsync(text).join());
      List<String> expected = new ArrayList<>();
      Runnable callback =
          () ->
              senders.forEach(sender -> {
                String text = "notice " + expected.size();
                expected.add(text);
                sender.accept(text);
              });
      boolean openInView = jpa && autoCommit;
      if (openInView) {
        TransactionSynchronizationManager.bindResource(
            entities.getObject(),
            new EntityManagerHolder(entities.getObject().createEntityManager()));
      }
      for (String end : List.of("rollback", "read-only")) {
        TransactionTemplate outer =
            new TransactionTemplate(bank.transaction.getTransactionManager());
        outer.setReadOnly(end.equals("read-only"));
        outer.executeWithoutResult(status -> {
          bank.sql.execute("select 1");
          afterCommit(callback);
          afterCompletion(callback);
          if (end.equals("rollback")) {
            bank.send("rolled back");
            status.setRollbackOnly();
          }
        });
      }
      if (openInView) {
        Object view = TransactionSynchronizationManager.unbindResource(entities.getObject());
        ((EntityManagerHolder) view).getEntityManager().close();
      }

      assertThat(written()).hasSize(15).isEqualTo(expected);
      assertThat(bank.delivered()).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @CsvSource({"OUTBOX, false", "OUTBOX, true", "HALF, false"})
  void aSendAfterTheCommitIsRefused(TransactionMode mode, boolean jpa) {
    pool.setMaximumPoolSize(2);
    try (SendingApplication bank =
        new SendingApplication(
            running,
            mode,
            new ApplicationDatabase(pool),
            jpa ? jpa(pool) : new DataSourceTransactionManager(pool))) {
      List<Throwable> refusals = new ArrayList<>();
      Runnable callback =
          () -> {
            refusals.add(catchThrowable(() -> bank.send("late")));
            refusals.add(catchThrowable(() -> bank.commit(() -> bank.send("rejoined"))));
            refusals.add(catchThrowable(() -> bank.send("after a joined method")));
          };
      bank.commit(() -> {
        bank.send("payment");
        afterCommit(callback);
        afterCompletion(callback);
      });

      assertThat(refusals)
          .hasSize(6)
          .allSatisfy(it -> assertThat(it).hasMessageContaining("after the commit"));
      assertThat(bank.delivered()).containsExactly("payment");
    }
  }

  @ParameterizedTest
  @CsvSource({"OUTBOX, false", "OUTBOX, true", "HALF, false"})
  void aNewTransactionAfterTheCommitSendsOnlyWithAChange(TransactionMode mode, boolean jpa) {
    pool.setMaximumPoolSize(3);
    observer.execute(
        "create function book() returns void language sql as 'insert into debit values (2)'");
    try (SendingApplication bank =
        new SendingApplication(
            running,
            mode,
            new ApplicationDatabase(pool),
            jpa ? jpa(pool) : new DataSourceTransactionManager(pool))) {
      BiConsumer<String, String> sendAndRun =
          (text, statement) ->
              within(
                  bank,
                  Propagation.REQUIRES_NEW,
                  () -> {
                    bank.send(text);
                    bank.sql.execute(statement);
                  });
      Runnable onlySend = () -> within(bank, Propagation.REQUIRES_NEW, () -> bank.send("alone"));
      List<Throwable> refusals = new ArrayList<>();

      bank.commit(() -> {
        afterCommit(() -> {
          refusals.add(catchThrowable(onlySend::run));
          sendAndRun.accept("insert", "insert into debit values (1)");
          sendAndRun.accept("function", "select * from book()");
          refusals.add(catchThrowable(() -> sendAndRun.accept("query", "select * from debit")));
        });
        afterCompletion(() -> refusals.add(catchThrowable(onlySend::run)));
      });
      bank.transaction.executeWithoutResult(status -> {
        status.setRollbackOnly();
        afterCompletion(onlySend);
      });

      assertThat(refusals)
          .hasSize(3)
          .allSatisfy(it -> assertThat(it).hasStackTraceContaining("a crash would lose it"));
      assertThat(bank.delivered()).containsExactly("insert", "function", "alone");
    }
  }

  /** The connection shortens the timeout, and a deferred trigger holds up the answer. */
  @Test
  void aCommitWithoutAnAnswerHasAnUnknownOutcome() throws SQLException {
    observer.execute(
        """
        create function stall() returns trigger language plpgsql as
          $$ begin perform pg_advisory_xact_lock(tg_relid::bigint); return null; end $$;
        create constraint trigger stall after insert on debit initially deferred
          for each row execute function stall()
        """);
    List<Integer> timeouts = new CopyOnWriteArrayList<>();
    pool.setMaximumPoolSize(2);
    DataSource source = shorteningTimeouts(timeouts);
    try (SendingApplication bank = application(source, new DataSourceTransactionManager(source))) {
      try (Connection other = DriverManager.getConnection(pool.getJdbcUrl());
          Statement lock = other.createStatement()) {
        lock.execute("select pg_advisory_lock('debit'::regclass::bigint)");

        assertThatThrownBy(() ->
                bank.commit(() -> {
                  bank.sql.update("insert into debit values (5)");
                  bank.send("payment");
                }))
            .cause()
            .isInstanceOfSatisfying(
                SQLException.class, it -> assertThat(it.getSQLState()).isEqualTo("08007"));
      }

      assertThat(timeouts).anyMatch(ms -> ms >= 15 * 60_000);
      SendingApplication.until(() -> bank.texts().contains("payment"));
      assertThat(debits()).containsExactly(5);
    }
  }

  private DataSource shorteningTimeouts(List<Integer> asked) {
    MethodInterceptor shortening =
        call -> {
          if (call.getMethod().getName().equals("setNetworkTimeout")
              && call.getArguments()[1] instanceof Integer ms
              && ms > 2 * 60_000) {
            asked.add(ms);
            call.getArguments()[1] = 500;
          }
          return call.proceed();
        };
    return new DelegatingDataSource(pool) {
      @Override
      public Connection getConnection() throws SQLException {
        ProxyFactory proxy = new ProxyFactory(super.getConnection());
        proxy.addAdvice(shortening);
        return (Connection) proxy.getProxy();
      }
    };
  }

  @Test
  void aManagerThatIsNoBeanIsRefused() {
    try (SendingApplication bank = application(pool, new DataSourceTransactionManager(pool))) {
      TransactionTemplate unwatched =
          new TransactionTemplate(new DataSourceTransactionManager(pool));

      assertThatThrownBy(() -> unwatched.executeWithoutResult(_ -> bank.send("payment")))
          .hasMessageContaining("a transaction manager that is a bean");
    }
  }

  /** The inner manager commits the connection of the outer transaction. */
  @Test
  void aJdbcTransactionWithinAJpaTransactionLosesNoMessage() {
    PlatformTransactionManager jdbc = new DataSourceTransactionManager(pool);
    new WatchedTransactions().postProcessBeforeInitialization(jdbc, "jdbc");
    try (SendingApplication bank = application(pool, jpa(pool))) {
      bank.commit(() -> {
        bank.send("before");
        new TransactionTemplate(jdbc).executeWithoutResult(_ -> bank.send("inner"));
        bank.send("after");
      });

      assertThat(written()).containsExactly("before", "inner", "after");
    }
  }

  /** The statement {@code rollback} stands for a deadlock that the application catches. */
  @Test
  @Tag("mariadb")
  void behindALazyProxyAnImplicitCommitAndARollbackFail() throws Exception {
    try (DevMariaDb server = DevMariaDb.start()) {
      DataSource source =
          new LazyConnectionDataSourceProxy(new DriverManagerDataSource(server.url("implicit")));
      SendingApplication.withTables(new ApplicationDatabase(source));
      try (SendingApplication bank =
          application(source, new DataSourceTransactionManager(source))) {
        bank.sql.execute("create table staging (id int)");
        bank.commit(() -> {
          bank.send("before");
          assertThatThrownBy(() -> bank.sql.execute("select * from missing"))
              .hasStackTraceContaining("doesn't exist");
        });
        for (List<String> statements :
            List.of(
                List.of("truncate staging"),
                List.of("rollback", "truncate staging"),
                List.of("truncate staging", "rollback"),
                List.of("create temporary table scratch (id int)", "rollback"))) {
          assertThatThrownBy(() ->
                  bank.commit(() -> {
                    statements.forEach(bank.sql::execute);
                    bank.send("lost debit");
                  }))
              .hasMessageContaining("the database has already ended it");
        }

        assertThat(bank.delivered()).containsExactly("before");
      }
    }
  }

  @Test
  void aCallbackWritesItsRowAfterAnotherHasFailed() {
    try (SendingApplication bank = application(pool, new DataSourceTransactionManager(pool))) {
      bank.transaction.executeWithoutResult(status -> {
        status.setRollbackOnly();
        afterCompletion(() -> bank.sql.update("insert into debit values (-1)"));
        afterCompletion(() -> bank.send("notice"));
      });

      assertThat(written()).containsExactly("notice");
    }
  }

  @Test
  void aCallbackOfAReplicaWritesToThePrimary() {
    LazyConnectionDataSourceProxy source = new LazyConnectionDataSourceProxy(pool);
    source.setReadOnlyDataSource(
        new DriverManagerDataSource(
            pool.getJdbcUrl() + "&options=-c%20default_transaction_read_only=on"));
    try (SendingApplication bank = application(source, new DataSourceTransactionManager(source))) {
      bank.transaction.setReadOnly(true);
      bank.commit(() -> {
        assertThat(bank.sql.queryForObject("show transaction_read_only", String.class))
            .isEqualTo("on");
        afterCompletion(() -> bank.send("viewed"));
      });

      assertThat(written()).containsExactly("viewed");
      assertThat(((HikariDataSource) source.getTargetDataSource()).getMaximumPoolSize()).isOne();
    }
  }

  /** After this exception, Spring reports a rollback without making one. */
  @Test
  void aCallbackDoesNotCommitTheWritesOfAFailedCommit() {
    try (SendingApplication bank =
        application(
            pool,
            beforeCommit(() -> {
              throw new UnexpectedRollbackException("of another transaction");
            }))) {
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("payment");
                afterCompletion(() -> bank.sql.update("insert into debit values (5)"));
                afterCompletion(() -> bank.send("failed"));
              }))
          .isInstanceOf(UnexpectedRollbackException.class);

      assertThat(written()).containsExactly("failed");
      assertThat(debits()).containsExactly(5);
    }
  }

  @Test
  void aCallbackOfAnotherDatabaseDoesNotCommitTheOuterTransaction() {
    pool.setMaximumPoolSize(2);
    PlatformTransactionManager other = new DataSourceTransactionManager(observer.getDataSource());
    new WatchedTransactions().postProcessBeforeInitialization(other, "other");
    try (SendingApplication bank = application(pool, jpa(pool))) {
      bank.transaction.executeWithoutResult(status -> {
        bank.send("outer");
        new TransactionTemplate(other)
            .executeWithoutResult(inner -> {
              inner.setRollbackOnly();
              afterCompletion(() -> bank.send("own"));
            });
        status.setRollbackOnly();
      });

      assertThat(written()).containsExactly("own");
    }
  }

  /** Like the final flush of a JPA provider other than Hibernate. */
  @Test
  void aFailureAfterTheLastCallbackFailsTheCommit() {
    List<Runnable> flush = new ArrayList<>();
    try (SendingApplication bank =
        application(pool, beforeCommit(() -> flush.forEach(Runnable::run)))) {
      flush.add(() -> assertThatThrownBy(() -> FailingSend.KEYS.call(bank.outbox, bank.name)));

      assertThatThrownBy(() -> bank.commit(() -> bank.send("payment")))
          .hasMessageContaining("one of its sends has failed");
      assertThat(written()).isEmpty();
    }
  }

  @Test
  void aReceiptWithAnOffsetUsesTheBroker() {
    try (SendingApplication bank = application(pool, new DataSourceTransactionManager(pool))) {
      List<SendReceipt> receipts = new ArrayList<>();
      bank.transaction.executeWithoutResult(status -> {
        status.setRollbackOnly();
        afterCompletion(() -> receipts.add(bank.to(bank.name).sendForReceipt("receipt")));
      });

      assertThat(receipts.getFirst().place()).isPresent();
      assertThat(written()).isEmpty();
      assertThat(bank.delivered()).containsExactly("receipt");
    }
  }

  @Test
  void theSettingDecidesOnlyWithoutATransaction() {
    PlatformTransactionManager manager = new DataSourceTransactionManager(pool);
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    for (WithoutTransaction setting : WithoutTransaction.values()) {
      try (Outbox outbox =
          DefaultOutbox.create(
              ServerAddress.of(running.address()),
              settings(TransactionMode.OUTBOX, setting),
              Optional.of(new ApplicationDatabase(pool)))) {
        OutgoingMessage message =
            EscrowBeans.template(outbox, new ByteArrayMessageConverter()).to("unbound");
        if (setting == WithoutTransaction.REFUSE) {
          new TransactionTemplate(manager)
              .executeWithoutResult(status -> {
                status.setRollbackOnly();
                afterCompletion(() -> message.send("callback"));
              });
          assertThatThrownBy(() -> message.send("x")).hasMessageContaining("without a transaction");
          assertThatThrownBy(() -> message.sendAsync("x").join())
              .hasMessageContaining("without a transaction");
        } else {
          message.send(setting.name());
          assertThat(message.sendForReceipt("receipt").place()).isPresent();
        }
      }
    }

    assertThat(written()).containsExactly("OUTBOX", "callback");
    assertThatThrownBy(() -> settings(TransactionMode.HALF, WithoutTransaction.OUTBOX))
        .isInstanceOf(SetupException.class);
  }

  private static OutboxSettings settings(TransactionMode mode, WithoutTransaction setting) {
    return new OutboxSettings(
        Optional.of("unbound"),
        mode,
        Duration.ofSeconds(8),
        false,
        true,
        setting,
        Optional.empty());
  }

  private static void within(SendingApplication bank, Propagation propagation, Runnable work) {
    TransactionTemplate scope = new TransactionTemplate(bank.transaction.getTransactionManager());
    scope.setPropagationBehavior(propagation.value());
    scope.executeWithoutResult(status -> work.run());
  }

  private List<Integer> debits() {
    return observer.queryForList("select cents from debit", Integer.class);
  }

  private List<String> written() {
    return observer.queryForList("select text from written order by id", String.class);
  }

  private SendingApplication application(DataSource source, PlatformTransactionManager manager) {
    return new SendingApplication(
        running, TransactionMode.OUTBOX, new ApplicationDatabase(source), manager);
  }

  private PlatformTransactionManager jpa(DataSource source) {
    entities.setDataSource(source);
    entities.setManagedTypes(PersistenceManagedTypes.of());
    entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    new WatchedTransactions().postProcessBeforeInitialization(entities, "entities");
    entities.afterPropertiesSet();
    return new JpaTransactionManager(entities.getObject());
  }

  private PlatformTransactionManager beforeCommit(Runnable action) {
    return new DataSourceTransactionManager(pool) {
      @Override
      protected void doCommit(DefaultTransactionStatus status) {
        action.run();
        super.doCommit(status);
      }
    };
  }

  private static void afterCommit(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            action.run();
          }
        });
  }

  static void afterCompletion(Runnable action) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCompletion(int status) {
            action.run();
          }
        });
  }
}
