package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.AnswerOutcome;
import io.escrowmq.saga.CancelResult;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepCall;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.internal.listening.InboxCleaner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Cancellations and answers commit with their caller, also while no server is reachable. */
@ExtendWith(TestServer.class)
class SagaTransactionsIT {
  private static final Duration MINUTE = Duration.ofMinutes(1);
  private static final Saga<String> CHECKOUT =
      Saga.of("checkout", String.class)
          .step("checkout-approve", it -> it)
          .pivot("checkout-charge", it -> it);

  static class Shop {
    private final Map<String, String> tokens = new ConcurrentHashMap<>();
    private final List<String> charged = new CopyOnWriteArrayList<>();

    @SagaStep(value = "checkout-approve", undo = SagaStep.Undoing.NOTHING)
    void approve(String order, StepCall call) {
      if (order.startsWith("waiting")) {
        tokens.put(order, call.token());
        call.answerLater();
      }
    }

    @SagaStep(value = "checkout-charge", undo = SagaStep.Undoing.IMPOSSIBLE)
    void charge(String order) {
      charged.add(order);
    }
  }

  private final Shop shop = new Shop();

  /** Runs the application on one database, with or without its server. */
  private void run(
      TestServer.Running server, boolean reachable, Consumer<ApplicationContext> test) {
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + (reachable ? server.address() : "127.0.0.1:1"),
            "escrowmq.client.group=checkouts",
            "escrowmq.client.create-tables=always",
            "spring.datasource.url=" + server.postgres().url("checkouts"))
        .withBean(Shop.class, () -> shop)
        .run(test::accept);
  }

  private static void inTransaction(
      ApplicationContext context, boolean commits, Consumer<Sagas> work) {
    new TransactionTemplate(context.getBean(PlatformTransactionManager.class))
        .executeWithoutResult(status -> {
          work.accept(context.getBean(Sagas.class));
          if (!commits) {
            status.setRollbackOnly();
          }
        });
  }

  @Test
  void cancellationsAndAnswersTakeEffectIfTheirTransactionsCommit(TestServer.Running server) {
    run(server, true, this::startWaitingOrders);
    run(server, false, this::decideWithoutServer);
    run(
        server,
        true,
        context -> {
          Sagas sagas = context.getBean(Sagas.class);
          context.getBean(Outbox.class).resume(); // the runner publishes no ApplicationReadyEvent

          assertThat(List.of("cancelled", "overtaken", "waiting-refused"))
              .map(key -> sagas.awaitEnd(CHECKOUT, key, MINUTE).orElseThrow().cause())
              .containsExactly(
                  SagaEnd.Cause.CANCELLED, SagaEnd.Cause.CANCELLED, SagaEnd.Cause.REFUSED);
          assertThat(List.of("kept", "waiting-approved"))
              .allMatch(key -> sagas.awaitEnd(CHECKOUT, key, MINUTE).orElseThrow().complete());
          assertThat(shop.charged).containsExactlyInAnyOrder("kept", "waiting-approved");
          cleansOnlyOldRows(context);
        });
  }

  private static void cleansOnlyOldRows(ApplicationContext context) {
    JdbcTemplate sql = new JdbcTemplate(context.getBean(DataSource.class));
    String query = "select step_id from escrow_step";
    List<String> recent = sql.queryForList(query, String.class);
    sql.update("insert into escrow_step values ('old', 'DONE', 'null', 1000)");

    context.getBean(InboxCleaner.class).clean();
    context.getBean(InboxCleaner.class).clean();

    assertThat(sql.queryForList(query, String.class)).containsAll(recent).doesNotContain("old");
  }

  private void startWaitingOrders(ApplicationContext context) {
    Sagas sagas = context.getBean(Sagas.class);
    for (String key : List.of("waiting-approved", "waiting-refused")) {
      inTransaction(context, true, it -> it.start(CHECKOUT, key, key));
      await()
          .atMost(MINUTE)
          .until(() ->
              sagas.state(CHECKOUT, key).filter(it -> it.steps().get(0).pending()).isPresent());
    }
    assertThat(sagas.cancel(CHECKOUT, "overtaken", "no time")).isEqualTo(CancelResult.REQUESTED);
  }

  private void decideWithoutServer(ApplicationContext context) {
    for (String key : List.of("cancelled", "overtaken", "kept")) {
      inTransaction(context, true, it -> it.start(CHECKOUT, key, key));
    }
    inTransaction(
        context,
        true,
        it ->
            assertThat(it.cancel(CHECKOUT, "cancelled", "no time"))
                .isEqualTo(CancelResult.REQUESTED));
    inTransaction(context, false, it -> it.cancel(CHECKOUT, "kept", "no time"));

    String approved = shop.tokens.get("waiting-approved");
    inTransaction(context, false, it -> it.refuse(approved, "a mistake"));
    inTransaction(
        context,
        true,
        it -> assertThat(it.answer(approved, null)).isEqualTo(AnswerOutcome.ACCEPTED));
    assertThat(context.getBean(Sagas.class).refuse(shop.tokens.get("waiting-refused"), "no"))
        .isEqualTo(AnswerOutcome.ACCEPTED);
  }
}
