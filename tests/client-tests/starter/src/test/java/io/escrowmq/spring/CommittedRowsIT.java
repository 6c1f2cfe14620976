package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.setup.EscrowBeans;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;
import jakarta.transaction.Synchronization;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.hibernate.Session;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.orm.jpa.EntityManagerFactoryUtils;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * In every mode, a message is visible if and only if its row has been committed. The JPA provider
 * of these tests is no bean, so its connections have no proxy.
 */
@ExtendWith(TestServer.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CommittedRowsIT {

  private static final ThreadLocal<Boolean> LOSES_RESPONSE = ThreadLocal.withInitial(() -> false);

  private final HikariDataSource pool = new HikariDataSource();
  private final LocalContainerEntityManagerFactoryBean entities =
      new LocalContainerEntityManagerFactoryBean();
  private TestServer.Running running;
  private ApplicationDatabase database;

  /** An entity that runs an action when JPA flushes it. */
  @Entity(name = "flushed")
  static class Flushed {
    @Id String id = UUID.randomUUID().toString();
    @Transient Runnable action = () -> {};

    @PostPersist
    void onFlush() {
      action.run();
    }
  }

  @BeforeAll
  void start(TestServer.Running server) throws SQLException {
    running = server;
    new JdbcTemplate(new DriverManagerDataSource(server.bank()))
        .execute("create schema messaging; create table flushed (id text primary key)");
    pool.setDataSource(
        new DelegatingDataSource(new DriverManagerDataSource(server.bank())) {
          @Override
          public Connection getConnection() throws SQLException {
            return losingResponses(super.getConnection());
          }
        });
    pool.setAutoCommit(false);
    pool.setMinimumIdle(1);
    database =
        SendingApplication.withTables(
            new ApplicationDatabase(new BusinessDatabase(pool).withSchema("messaging")));
    entities.setDataSource(pool);
    entities.setManagedTypes(PersistenceManagedTypes.of(Flushed.class.getName()));
    entities.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
    entities.afterPropertiesSet();
  }

  @AfterAll
  void stop() {
    entities.destroy();
    pool.close();
  }

  private static Connection losingResponses(Connection target) {
    return (Connection)
        Proxy.newProxyInstance(
            CommittedRowsIT.class.getClassLoader(),
            new Class<?>[] {Connection.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("commit") && LOSES_RESPONSE.get()) {
                LOSES_RESPONSE.remove();
                target.commit();
                target.close();
                throw new SQLException("the response is lost", "08006");
              }
              try {
                return method.invoke(target, arguments);
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
  }

  private SendingApplication withJpa(TransactionMode mode) {
    return new SendingApplication(
        running, mode, database, new JpaTransactionManager(entities.getObject()));
  }

  private EntityManager entityManager() {
    return EntityManagerFactoryUtils.getTransactionalEntityManager(entities.getObject());
  }

  private void duringFlush(Runnable action) {
    Flushed entity = new Flushed();
    entity.action = action;
    entityManager().persist(entity);
  }

  private void afterJpaCommit(Runnable action) {
    entityManager()
        .unwrap(Session.class)
        .getTransaction()
        .registerSynchronization(
            new Synchronization() {
              @Override
              public void beforeCompletion() {}

              @Override
              public void afterCompletion(int status) {
                action.run();
              }
            });
  }

  private static void sendAndUndo(SendingApplication bank) {
    bank.sql.execute("savepoint unseen");
    bank.send("undone");
    bank.sql.execute("rollback to savepoint unseen");
  }

  private static void catchFailure(SendingApplication bank, FailingSend stage) {
    assertThatThrownBy(() -> stage.call(bank.outbox, bank.name));
  }

  private static void catchAnError(SendingApplication bank) {
    assertThatThrownBy(() -> bank.sql.execute("select 1 / 0")).hasMessageContaining("zero");
  }

  @Test
  void aSingleHalfMessageNeedsNoQueryUnlessItsRowIsUndone() {
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.HALF, database)) {
      bank.commit(() -> {
        bank.send("kept");
        // This role may not read the journal.
        bank.sql.execute("set local role pg_monitor");
      });
      bank.commit(() -> sendAndUndo(bank));
      bank.commit(() -> {
        bank.send("first of two");
        sendAndUndo(bank);
      });
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("rolled back by hand");
                bank.sql.execute("rollback and chain");
              }))
          .hasMessageContaining("the database has already ended it");

      assertThat(bank.delivered()).containsExactly("kept", "first of two");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"OUTBOX", "HALF"})
  void aJpaCommitThatThrowsAfterCommittingKeepsItsMessages(TransactionMode mode) {
    try (SendingApplication bank = withJpa(mode)) {
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("response lost");
                LOSES_RESPONSE.set(true);
              }))
          .hasStackTraceContaining("the response is lost");
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("listener failed");
                afterJpaCommit(() -> {
                  throw new IllegalStateException("after the commit");
                });
              }))
          .hasStackTraceContaining("after the commit");

      assertThat(bank.delivered()).containsExactly("response lost", "listener failed");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"OUTBOX", "HALF"})
  void rowsDecideDuringAndAfterAJpaCommit(TransactionMode mode) {
    try (SendingApplication bank = withJpa(mode)) {
      assertThatThrownBy(() -> bank.commit(() -> afterJpaCommit(() -> bank.send("after"))))
          .hasStackTraceContaining("after the commit of its transaction");
      bank.commit(() ->
          duringFlush(() -> {
            sendAndUndo(bank);
            bank.send("flushed");
          }));
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("silently rolled back");
                duringFlush(() -> catchAnError(bank));
              }))
          .hasStackTraceContaining("caught an SQL error");
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("vetoed");
                duringFlush(() -> catchFailure(bank, FailingSend.CONVERSION));
              }))
          .hasStackTraceContaining("one of its sends has failed");

      assertThat(bank.delivered()).containsExactly("flushed");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"OUTBOX", "HALF"})
  void savepointsAndCaughtErrorsRemoveMessages(TransactionMode mode) {
    try (SendingApplication bank = new SendingApplication(running, mode, database)) {
      bank.commit(() -> {
        sendAndUndo(bank);
        bank.send("kept");
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void beforeCommit(boolean readOnly) {
                sendAndUndo(bank);
              }
            });
      });
      assertThatThrownBy(() ->
              bank.commit(() -> {
                bank.send("aborted");
                catchAnError(bank);
              }))
          .hasMessageContaining("caught an SQL error");

      assertThat(bank.delivered()).containsExactly("kept");
    }
  }

  @ParameterizedTest
  @EnumSource
  void theBrokerCountsADelayWhateverTheSendersClock(TransactionMode mode) {
    try (SendingApplication bank = new SendingApplication(running, mode, database)) {
      Duration hour = Duration.ofHours(1);
      bank.commit(() -> {
        bank.sendDelayed("clock behind", hour, hour.multipliedBy(-2));
        bank.sendDelayed("clock ahead", Duration.ofMillis(10), hour);
      });

      SendingApplication.until(() -> bank.texts().contains("clock ahead"));
      assertThat(bank.delivered()).containsExactly("clock ahead");
    }
  }

  @ParameterizedTest
  @EnumSource
  void sendChecksAndCopiesTheMessage(TransactionMode mode) {
    try (SendingApplication bank = new SendingApplication(running, mode, database)) {
      byte[] buffer = {'1'};
      Map<String, OutgoingMessage> invalid =
          Map.of(
              "no dots",
              bank.to("payments.done"),
              "reserved name",
              bank.to(bank.name).header("TRAN_MSG", "true"),
              "exceed",
              bank.to(bank.name).header("note", "€".repeat(11_000)),
              "365 days",
              bank.to(bank.name).deliverAfter(Duration.ofDays(366)));
      bank.transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
      bank.commit(() -> {
        invalid.forEach((reason, message) ->
            assertThatThrownBy(() -> bank.commit(() -> message.send(buffer)))
                .isInstanceOf(SendFailedException.class)
                .hasMessageContaining(reason));
        for (; buffer[0] <= '3'; buffer[0]++) {
          bank.to(bank.name).header("note", "").send(buffer);
        }
      });

      assertThat(bank.delivered()).containsExactly("1", "2", "3");
      assertThat(bank.received.get(0).property("note")).hasValue("");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aCaughtSendFailureRollsTheTransactionBack(TransactionMode mode) {
    try (SendingApplication bank = new SendingApplication(running, mode, database)) {
      bank.transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
      for (FailingSend stage : FailingSend.values()) {
        Runnable payment =
            () -> {
              bank.sql.update("insert into flushed values (?)", bank.name);
              bank.send("valid");
              catchFailure(bank, stage);
              bank.transaction.executeWithoutResult(later -> later.setRollbackOnly());
            };

        assertThatThrownBy(() -> bank.commit(payment), stage.name())
            .isInstanceOf(SendFailedException.class)
            .hasMessageContaining("one of its sends has failed");
      }
      assertThat(bank.sql.queryForList("select id from flushed where id = ?", bank.name)).isEmpty();
      assertThat(bank.delivered()).isEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aModeAcceptsTheAttributesThatItCanCarry(TransactionMode mode) {
    try (SendingApplication bank = new SendingApplication(running, mode, database)) {
      OutgoingMessage message = bank.to(bank.name);
      message.orderingKey("");
      if (mode != TransactionMode.OUTBOX) {
        message.header("note", "\0");
      }
      bank.commit(() -> message.send("odd"));

      SendingApplication.until(() -> bank.texts().contains("odd"));
    }
  }

  @Test
  void theJournalIsVerifiedAfterSpringHasClosedAProxyConnection() {
    TransactionAwareDataSourceProxy proxy = new TransactionAwareDataSourceProxy(pool);
    proxy.setReobtainTransactionalConnections(true);
    try (SendingApplication bank =
        new SendingApplication(
            running,
            TransactionMode.HALF,
            new ApplicationDatabase(new BusinessDatabase(proxy).withSchema("messaging")))) {
      bank.commit(() -> List.of("first", "second").forEach(bank::send));

      assertThat(bank.delivered()).containsExactly("first", "second");
    }
  }

  @Test
  void aLongTransactionReleasesItsEarlyHoldAndCommitsOnce() {
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.HALF, database)) {
      bank.commit(() -> {
        EscrowBeans.template(bank.outbox, new ByteArrayMessageConverter()).send(bank.name, "slow");
        SendingApplication.until(() -> bank.hasTransaction("rolled-back"));
      });

      SendingApplication.until(() -> bank.texts().contains("slow"));
      assertThat(bank.delivered()).containsExactly("slow");
    }
  }

  @Test
  void serializableSendersDoNotConflictInTheJournal() {
    try (SendingApplication bank =
        new SendingApplication(running, TransactionMode.HALF, database)) {
      bank.outbox.connect();
      bank.transaction.setIsolationLevel(TransactionDefinition.ISOLATION_SERIALIZABLE);
      bank.transaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
      bank.commit(() -> {
        sendAndUndo(bank);
        bank.send("outer");
        bank.commit(() -> bank.send("inner"));
      });

      assertThat(bank.delivered()).containsExactly("inner", "outer");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"HALF", "AFTER_COMMIT"})
  void everyModeFinishesTheWorkOfOtherModes(TransactionMode mode) throws SQLException {
    try (SendingApplication bank = new SendingApplication(running, mode, database)) {
      bank.crashAfter(true, "held");
      database
          .access()
          .withAutoCommit(it ->
              OutboxTable.create().inSchema("messaging").send(it, Outgoing.to(bank.name, "row")));

      bank.outbox.resume();

      SendingApplication.until(() -> bank.received.size() >= 2);
      assertThat(bank.delivered()).containsExactlyInAnyOrder("held", "row");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aPriorityIsHonoured(TransactionMode mode) {
    try (SendingApplication bank = new SendingApplication(running, mode, database);
        EscrowClient reader = EscrowClient.at(running.address()).start()) {
      String topic = bank.name + "-urgent";
      running
          .server()
          .request(
              "POST",
              "/api/v1/topics",
              "{\"name\":\"%s\",\"queues\":8,\"attributes\":{\"message.type\":\"PRIORITY\"}}"
                  .formatted(topic));
      Runnable send =
          () ->
              EscrowBeans.template(bank.outbox, new ByteArrayMessageConverter())
                  .to(topic)
                  .priority(5)
                  .send(new byte[1]);

      bank.commit(send);
      reader.listen(Listening.to(topic, topic), bank.received::add);

      SendingApplication.until(() -> !bank.received.isEmpty());
      assertThat(bank.received.get(0).queue()).isEqualTo(5);
      assertThat(bank.received.get(0).priority()).hasValue(5);
    }
  }
}
