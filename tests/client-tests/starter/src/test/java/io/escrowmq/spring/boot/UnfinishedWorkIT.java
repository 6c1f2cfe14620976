package io.escrowmq.spring.boot;

import static io.escrowmq.spring.boot.ListenerApplications.application;
import static io.escrowmq.spring.boot.ListenerApplications.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.receiver.InboxReceiver;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.TestServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** A message has a dead letter if, and only if, its listener has not finished the work. */
@ExtendWith(TestServer.class)
final class UnfinishedWorkIT {

  abstract static class Payroll {
    @Autowired DataSource source;

    /** The script commits, as many procedures do on MySQL. */
    void payHalf(int months) {
      new JdbcTemplate(source)
          .execute(
              "insert into salary select generate_series(1, %d); commit; select 1"
                  .formatted(months));
    }

    void hang() throws InterruptedException {
      new CountDownLatch(1).await();
    }
  }

  static class InBatch extends Payroll {
    @EscrowListener(topic = "${name}", group = "${name}", autoStartup = "false", batch = 10)
    void on(List<String> months) {
      payHalf(months.size());
      throw new IllegalStateException("the second half fails");
    }
  }

  static class TimedOut extends Payroll {
    @EscrowListener(
        topic = "${name}",
        group = "${name}",
        autoStartup = "false",
        timeout = "2s",
        backOff = "1s")
    void on(String month) throws InterruptedException {
      payHalf(1);
      hang();
    }
  }

  static class ShutDown extends Payroll {
    @EscrowListener(topic = "${name}", group = "${name}", autoStartup = "false")
    void on(String month) throws InterruptedException {
      payHalf(1);
      hang();
    }
  }

  private static JdbcTemplate salaries(ApplicationContext context) {
    JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
    sql.execute("create table if not exists salary (id int)");
    return sql;
  }

  private static void awaitNoLag(TestServer.Running running, String group) {
    eventually()
        .untilAsserted(() ->
            assertThat(running.server().get("/api/v1/groups/" + group))
                .contains("\"lag\":0")
                .doesNotContainPattern("\"lag\":[1-9]"));
  }

  private static String letters(TestServer.Running running, String group) {
    return running.server().get("/api/v1/dead-letters/" + group);
  }

  @ParameterizedTest
  @ValueSource(classes = {InBatch.class, TimedOut.class, ShutDown.class})
  void aPartialCommitLeavesADeadLetter(Class<?> listener, TestServer.Running running) {
    String name = "half_" + listener.getSimpleName().toLowerCase(Locale.ROOT);
    var application =
        application(running, name, listener)
            .withPropertyValues("spring.lifecycle.timeout-per-shutdown-phase=4s");
    application.run(context -> {
      salaries(context);
      context.getBean(EscrowTemplate.class).send(name, "november");
      context.getBean(EscrowTemplate.class).send(name, "december");
      context.getBean(EscrowListeners.class).resume(name);
      eventually().until(() -> salaries(context).queryForList("select * from salary").size() == 2);
      if (listener != ShutDown.class) {
        awaitNoLag(running, name);
      }
    });

    application.run(context -> {
      context.getBean(EscrowListeners.class).resume(name);
      awaitNoLag(running, name);
      assertThat(letters(running, name)).contains("\"total\":2,", "a part of the listener");
    });
  }

  static class Credit {
    @Autowired DataSource source;

    @EscrowListener(
        topic = "${name}",
        group = "${name}",
        autoStartup = "false",
        attempts = 3,
        byPriority = true)
    void on(String month) {
      new JdbcTemplate(source)
          .update("insert into salary values (?)", month.equals("december") ? 1 : 2);
    }
  }

  /** Loses the response of one commit, and then refuses the listener's next connection. */
  private static final class FailingOverDatabase extends DelegatingDataSource {
    private final AtomicReference<Thread> victim = new AtomicReference<>();
    private final AtomicBoolean down = new AtomicBoolean();

    FailingOverDatabase(DataSource target) {
      super(target);
    }

    @Override
    public Connection getConnection() throws SQLException {
      if (RunningCall.current().isPresent() && down.getAndSet(false)) {
        throw new SQLException("connection refused", "08001");
      }
      ProxyFactory proxy = new ProxyFactory(super.getConnection());
      proxy.addAdvice(
          (MethodInterceptor)
              call -> {
                Object result = call.proceed();
                if (call.getMethod().getName().equals("commit")
                    && victim.compareAndSet(Thread.currentThread(), null)) {
                  down.set(true);
                  throw new SQLException("connection reset", "08006");
                }
                return result;
              });
      return (Connection) proxy.getProxy();
    }
  }

  @Test
  void aCommitWithoutResponseLeavesNoDeadLetterInPlainJava(TestServer.Running running) {
    String name = "unanswered_commit";
    application(running, name, Credit.class)
        .run(context -> {
          JdbcTemplate sql = salaries(context);
          var database = new FailingOverDatabase(context.getBean(DataSource.class));
          context.getBean(EscrowTemplate.class).to(name).orderingKey("shop").send("december");

          try (EscrowClient client = EscrowClient.at(running.address()).start()) {
            InboxReceiver.of(client, database)
                .listen(
                    Listening.to(name, name).attempts(1),
                    (month, connection) -> {
                      credit(month, connection);
                      database.victim.set(Thread.currentThread());
                    });
            eventually().until(() -> !sql.queryForList("select * from salary").isEmpty());
            awaitNoLag(running, name);
          }

          assertThat(sql.queryForList("select * from salary")).hasSize(1);
          assertThat(letters(running, name)).doesNotContain("SQLException");
        });
  }

  private static void credit(Received month, Connection connection) throws SQLException {
    try (PreparedStatement insert = connection.prepareStatement("insert into salary values (?)")) {
      insert.setInt(1, month.text().contains("december") ? 1 : 2);
      insert.executeUpdate();
    }
  }

  /** Ends its process in the call. If it gets a database, it first commits the message there. */
  static final class CrashingInstance {
    static void main(String[] arguments) {
      String name = arguments[1];
      EscrowClient.at(arguments[0])
          .start()
          .listen(
              Listening.to(name, name).attempts(3).lease(Duration.ofSeconds(1)),
              message -> {
                if (!arguments[2].isEmpty()) {
                  Connection database = DriverManager.getConnection(arguments[2]);
                  database.setAutoCommit(false);
                  Inbox.create()
                      .withoutCheckpoints()
                      .insertEach(database, name, Map.of(message.id(), message.body()));
                  database.createStatement().execute("insert into salary values (1)");
                  database.commit();
                }
                Runtime.getRuntime().halt(7);
              });
    }
  }

  private static void crash(TestServer.Running running, String name, String database)
      throws Exception {
    Process instance =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                CrashingInstance.class.getName(),
                running.address(),
                name,
                database)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    try {
      assertThat(instance.waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(instance.exitValue()).isEqualTo(7);
    } finally {
      instance.destroyForcibly();
    }
  }

  @ParameterizedTest
  @CsvSource({"true,false", "false,false", "true,true", "false,true"})
  void crashesLeaveEitherTheEffectOrADeadLetter(
      boolean commits, boolean plainJava, TestServer.Running running) {
    String name = "crashes_" + commits + "_" + plainJava;
    application(running, name, Credit.class)
        .run(context -> {
          JdbcTemplate sql = salaries(context);
          context.getBean(EscrowTemplate.class).to(name).orderingKey("shop").send("december");
          crash(running, name, "");
          crash(running, name, "");
          crash(running, name, commits ? running.postgres().url(name) : "");

          context.getBean(EscrowTemplate.class).to(name).orderingKey("shop").send("january");
          try (EscrowClient client = EscrowClient.at(running.address()).start()) {
            if (plainJava) {
              InboxReceiver.of(client, context.getBean(DataSource.class))
                  .listen(Listening.to(name, name).attempts(3), UnfinishedWorkIT::credit);
            } else {
              context.getBean(EscrowListeners.class).resume(name);
            }
            eventually()
                .until(() -> !sql.queryForList("select * from salary where id = 2").isEmpty());
            awaitNoLag(running, name);
          }

          assertThat(sql.queryForList("select * from salary where id = 1"))
              .hasSize(commits ? 1 : 0);
          assertThat(letters(running, name).contains("process ended during the call"))
              .isEqualTo(!commits);
        });
  }
}
