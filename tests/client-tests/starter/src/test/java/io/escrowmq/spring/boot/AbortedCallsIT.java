package io.escrowmq.spring.boot;

import static io.escrowmq.spring.boot.ListenerApplications.application;
import static io.escrowmq.spring.boot.ListenerApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.TestServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.function.IntConsumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A call that a shutdown or a timeout has interrupted never commits, and a pause interrupts none.
 */
@ExtendWith(TestServer.class)
final class AbortedCallsIT {

  /** Lives outside the applications, whose beans have proxies. */
  static final class Progress {
    final List<String> events = new CopyOnWriteArrayList<>();
    final CountDownLatch proceed = new CountDownLatch(1);
    final CompletableFuture<Boolean> answer = new CompletableFuture<>();
  }

  /** Pays two salaries, and stops between them at an interrupt, as Java code should. */
  abstract static class Payroll {
    @Autowired ApplicationContext context;
    @Autowired Progress progress;

    void pay(IncomingMessage message) {
      JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
      pay(message, id -> sql.update("insert into salary values (?)", id));
    }

    void pay(IncomingMessage message, IntConsumer salary) {
      salary.accept(1);
      progress.events.add("attempt " + message.attempt());
      try {
        progress.proceed.await();
        salary.accept(2);
      } catch (InterruptedException e) {
        progress.events.add("interrupted");
        Thread.currentThread().interrupt();
      }
    }
  }

  static class WithInbox extends Payroll {
    @EscrowListener(topic = "${name}", group = "${name}", attempts = 1)
    void on(IncomingMessage message) {
      pay(message);
    }
  }

  static class ByPriority extends Payroll {
    @Transactional
    @EscrowListener(
        topic = "${name}",
        group = "${name}",
        attempts = 1,
        once = false,
        byPriority = true)
    void on(IncomingMessage message) {
      pay(message);
    }
  }

  static class OwnTransaction extends Payroll {
    @EscrowListener(topic = "${name}", group = "${name}", attempts = 1, once = false)
    void on(IncomingMessage message) {
      new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
          .executeWithoutResult(_ -> pay(message));
    }
  }

  @Entity(name = "salary")
  static class Salary {
    @Id int id;
  }

  static class WithJpa extends Payroll {
    @Bean
    static LocalContainerEntityManagerFactoryBean entities(DataSource source) {
      LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
      factory.setDataSource(source);
      factory.setManagedTypes(PersistenceManagedTypes.of(Salary.class.getName()));
      factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      return factory;
    }

    @Bean
    static JpaTransactionManager transactionManager(EntityManagerFactory factory) {
      return new JpaTransactionManager(factory);
    }

    @Transactional
    @EscrowListener(topic = "${name}", group = "${name}", attempts = 1, once = false)
    void on(IncomingMessage message) {
      EntityManagerFactory factory = context.getBean(EntityManagerFactory.class);
      pay(
          message,
          id -> {
            Salary salary = new Salary();
            salary.id = id;
            SharedEntityManagerCreator.createSharedEntityManager(factory).persist(salary);
          });
    }
  }

  private final Progress progress = new Progress();

  private static JdbcTemplate salaries(String url) {
    JdbcTemplate sql = new JdbcTemplate(new DriverManagerDataSource(url));
    sql.execute("create table salary (id int primary key)");
    return sql;
  }

  private static List<Integer> paid(JdbcTemplate sql) {
    return sql.queryForList("select id from salary order by id", Integer.class);
  }

  @ParameterizedTest
  @ValueSource(classes = {WithInbox.class, ByPriority.class, OwnTransaction.class, WithJpa.class})
  void aShutdownCommitsNothingAndCostsNoAttempt(Class<?> listener, TestServer.Running running) {
    String name = "aborted_" + listener.getSimpleName().toLowerCase(Locale.ROOT);
    JdbcTemplate sql = salaries(running.postgres().url(name));
    ApplicationContextRunner application =
        application(running, name, listener)
            .withBean(Progress.class, () -> progress)
            .withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=400ms");
    application.run(context -> {
      context.getBean(EscrowTemplate.class).send(name, "december");
      eventually().until(() -> !progress.events.isEmpty());
      context.getBean(EscrowListeners.class).pause(name); // the shutdown shortens its wait
      context.getBean(EscrowListeners.class).stop();
    });
    eventually().until(() -> progress.events.contains("interrupted"));
    assertThat(paid(sql)).isEmpty();

    progress.proceed.countDown();
    application.run(_ -> eventually().until(() -> !paid(sql).isEmpty()));

    assertThat(paid(sql)).containsExactly(1, 2);
    assertThat(progress.events).containsExactly("attempt 1", "interrupted", "attempt 1");
  }

  static class Hanging {
    @Autowired DataSource source;
    @Autowired Progress progress;

    @Transactional(timeout = 1)
    @EscrowListener(topic = "${name}", group = "${name}", attempts = 1, concurrency = 1)
    void on(String text) {
      new JdbcTemplate(source).update("insert into salary values (1)");
      if (text.equals("silent")) {
        progress.answer.join(); // ignores the interrupt
      }
    }
  }

  /** The second message needs the first one's thread, key and row. */
  @Test
  void aCallThatIgnoresItsTimeoutLosesItsLocksAndItsPlace(TestServer.Running running) {
    JdbcTemplate sql = salaries(running.postgres().url("hanging"));
    application(running, "hanging", Hanging.class)
        .withBean(Progress.class, () -> progress)
        .run(context -> {
          try {
            for (String text : List.of("silent", "next")) {
              context.getBean(EscrowTemplate.class).to("hanging").orderingKey("shop").send(text);
            }
            eventually().until(() -> !paid(sql).isEmpty());
            eventually()
                .until(() ->
                    running.server().get("/api/v1/dead-letters/hanging").contains("its timeout"));
          } finally {
            progress.answer.complete(true);
          }
        });
  }

  static class Locked {
    @Autowired DataSource source;

    @EscrowListener(topic = "${name}", group = "${name}", attempts = 1, timeout = "500ms")
    void on(String text) {
      new JdbcTemplate(source)
          .batchUpdate("insert into salary values (2)", "insert into salary values (1)");
    }
  }

  /** Connector/J only closes its socket, which a session that waits for a lock does not notice. */
  @Test
  @Tag("mariadb")
  void aTimeoutKillsTheSessionOfMySqlsDriver(TestServer.Running running) {
    try (DevMariaDb database = DevMariaDb.start("--innodb-lock-wait-timeout=600")) {
      String url = MySqlCommitIT.forConnectorJ(database.url("locked"));
      JdbcTemplate sql = salaries(url);
      application(running, "locked", Locked.class)
          .withPropertyValues("spring.datasource.url=" + url)
          .run(context -> {
            try (Connection holder = context.getBean(DataSource.class).getConnection();
                Statement statement = holder.createStatement()) {
              holder.setAutoCommit(false);
              statement.execute("insert into salary values (1)");
              context.getBean(EscrowTemplate.class).send("locked", "december");

              eventually()
                  .until(() ->
                      running.server().get("/api/v1/dead-letters/locked").contains("its timeout"));
              sql.batchUpdate("set innodb_lock_wait_timeout = 30", "insert into salary values (2)");
              holder.rollback();
            }
            assertThat(paid(sql)).containsExactly(2);
          });
    }
  }
}
