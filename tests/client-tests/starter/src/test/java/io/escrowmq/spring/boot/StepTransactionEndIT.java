package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.saga.AnswerOutcome;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepCall;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Saga steps and answers at the end of a transaction. */
@ExtendWith(TestServer.class)
class StepTransactionEndIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  static class Steps {
    private final JdbcTemplate database;
    private final Map<String, String> tokens = new ConcurrentHashMap<>();

    Steps(DataSource source) {
      database = new JdbcTemplate(source);
    }

    @SagaStep(
        value = "locked-debit",
        undo = SagaStep.Undoing.NOTHING,
        attempts = 1,
        attemptTimeout = "300ms")
    void debit(String when) {
      Runnable update = () -> database.update("update account set cents = cents - 100");
      if (when.equals("in-method")) {
        update.run();
        return;
      }
      TransactionSynchronizationManager.registerSynchronization(
          new TransactionSynchronization() {
            @Override
            public void beforeCompletion() {
              update.run();
            }
          });
    }

    @SagaStep(value = "late-approval", undo = SagaStep.Undoing.NOTHING)
    void approve(String key, StepCall call) {
      tokens.put(key, call.token());
      call.answerLater();
    }
  }

  private static ApplicationContextRunner application(TestServer.Running server, String url) {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server.address(),
            "escrowmq.client.group=step-ends",
            "escrowmq.client.send.without-transaction=outbox",
            "escrowmq.client.create-tables=always",
            "spring.datasource.url=" + url,
            "spring.datasource.hikari.auto-commit=false")
        .withUserConfiguration(Steps.class);
  }

  @Test
  void aTimeoutEndsTheWaitForALockInTheMethodAndInTheCommit(TestServer.Running server) {
    timesOutWhileTheRowIsLocked(server, server.postgres().url("step_ends"), "locked-postgres");
  }

  @Test
  @Tag("mariadb")
  void aTimeoutEndsTheWaitForALockOnMariaDb(TestServer.Running server) {
    try (DevMariaDb database = DevMariaDb.start("--innodb-lock-wait-timeout=600")) {
      timesOutWhileTheRowIsLocked(server, database.url("step_ends"), "locked-mariadb");
    }
  }

  private static void timesOutWhileTheRowIsLocked(
      TestServer.Running server, String url, String name) {
    Saga<String> saga = Saga.of(name, String.class).step("locked-debit", it -> it);
    application(server, url)
        .run(context -> {
          try (Connection holder = context.getBean(DataSource.class).getConnection();
              Statement statement = holder.createStatement()) {
            statement.execute("create table account as select 1000 as cents");
            holder.commit();
            statement.execute("select cents from account for update");

            for (String when : List.of("in-method", "in-commit")) {
              SagaEnd end =
                  context
                      .getBean(Sagas.class)
                      .startAndAwait(saga, when, when, MINUTE)
                      .orElseThrow();
              assertThat(end.reason()).contains("attempt 1 of 1 failed");
            }
            holder.rollback();
          }
          assertThat(
                  context
                      .getBean(Steps.class)
                      .database
                      .queryForObject("select cents from account for update", Long.class))
              .isEqualTo(1000);
        });
  }

  @Test
  void anAnswerAfterTheEndOfATransactionIsCommitted(TestServer.Running server) {
    Saga<String> saga = Saga.of("late-payout", String.class).step("late-approval", it -> it);
    List<String> keys = List.of("after-commit", "rejoined", "after-completion");
    application(server, server.postgres().url("step_ends"))
        .run(context -> {
          Sagas sagas = context.getBean(Sagas.class);
          Map<String, String> tokens = context.getBean(Steps.class).tokens;
          keys.forEach(key -> sagas.start(saga, key, key));
          await().atMost(MINUTE).until(() -> tokens.size() == keys.size());
          TransactionTemplate transaction =
              new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
          List<AnswerOutcome> outcomes = new ArrayList<>();
          TransactionSynchronization answers =
              new TransactionSynchronization() {
                @Override
                public void afterCommit() {
                  outcomes.add(sagas.answer(tokens.get("after-commit"), null));
                }

                @Override
                public void afterCompletion(int status) {
                  outcomes.add(
                      transaction.execute(_ -> sagas.answer(tokens.get("rejoined"), null)));
                  outcomes.add(sagas.refuse(tokens.get("after-completion"), "declined"));
                }
              };

          transaction.executeWithoutResult(
              _ -> TransactionSynchronizationManager.registerSynchronization(answers));

          assertThat(outcomes).hasSameSizeAs(keys).containsOnly(AnswerOutcome.ACCEPTED);
          assertThat(keys)
              .map(key -> sagas.awaitEnd(saga, key, MINUTE).orElseThrow().complete())
              .containsExactly(true, true, false);
        });
  }
}
