package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** The starts of sagas and the sends of steps and listeners use the outbox. */
@ExtendWith(TestServer.class)
class OutboxModeIT {

  private static final Saga<String> NOTE =
      Saga.of("relayed", String.class).step("relayed-note", text -> text);

  static class Notes {
    private final EscrowTemplate messages;
    private final AtomicInteger attempts = new AtomicInteger();
    private final List<String> received = new CopyOnWriteArrayList<>();

    Notes(EscrowTemplate messages) {
      this.messages = messages;
    }

    @SagaStep(value = "relayed-note", undo = SagaStep.Undoing.NOTHING)
    void note(String text) {
      messages.send("relayed-log", "step " + text);
    }

    @EscrowListener(topic = "relayed-ended", group = "relayed-ends")
    void ended(SagaEnd end) {
      messages.send("relayed-log", "end " + attempts.incrementAndGet());
      if (attempts.get() == 1) {
        throw new IllegalStateException("the first attempt fails");
      }
    }

    @EscrowListener(topic = "relayed-log", group = "relayed-log")
    void log(String text) {
      received.add(text);
    }
  }

  @Test
  void sagasAndListenersSendThroughTheRelay(TestServer.Running server) {
    DataSource source = new DriverManagerDataSource("jdbc:h2:mem:relayed;DB_CLOSE_DELAY=-1");
    DataSourceTransactionManager manager = new DataSourceTransactionManager(source);
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server.address(), "spring.application.name=relayed")
        .withBean(DataSource.class, () -> source)
        .withBean(DataSourceTransactionManager.class, () -> manager)
        .withUserConfiguration(Notes.class)
        .run(context -> {
          new TransactionTemplate(manager)
              .executeWithoutResult(
                  status -> context.getBean(Sagas.class).start(NOTE, "n-1", "kept"));

          OutboxRelay relay = context.getBean(Outbox.class).relays().get(0);
          await()
              .atMost(Duration.ofMinutes(1))
              .untilAsserted(() -> {
                assertThat(context.getBean(Notes.class).received)
                    .containsExactlyInAnyOrder("step kept", "end 2");
                assertThat(relay.status().sentMessages()).isEqualTo(3);
              });
          assertThat(
                  new JdbcTemplate(source)
                      .queryForObject(
                          "select sum(message_count) from escrow_outbox_sent", Long.class))
              .isEqualTo(3);
          Sagas sagas = context.getBean(Sagas.class);
          assertThatThrownBy(() -> sagas.start(NOTE, "n-2", "refused"))
              .hasMessageContaining("without a transaction");
          assertThat(sagas.startAndAwait(NOTE, "n-3", "awaited", Duration.ofMinutes(1)))
              .isPresent();

          new JdbcTemplate(source).execute("drop table escrow_inbox");
          new TransactionTemplate(manager)
              .executeWithoutResult(status ->
                  context.getBean(EscrowTemplate.class).send("relayed-log", "without an inbox"));
          await()
              .atMost(Duration.ofMinutes(1))
              .untilAsserted(() ->
                  assertThat(ApplicationHealth.of(context).toString())
                      .contains("DEGRADED", "escrow_inbox is missing"));
        });
  }

  @ParameterizedTest
  @CsvSource({"outbox, escrow_outbox", "half, escrow_tx"})
  void healthIsDownWhileSendsLackTheirTable(String mode, String table, TestServer.Running server) {
    DataSource source =
        new DriverManagerDataSource("jdbc:h2:mem:bare-" + mode + ";DB_CLOSE_DELAY=-1");
    DataSourceTransactionManager manager = new DataSourceTransactionManager(source);
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server.address(), "escrowmq.client.transactions=" + mode)
        .withBean(DataSource.class, () -> source)
        .withBean(DataSourceTransactionManager.class, () -> manager)
        .run(context -> {
          new JdbcTemplate(source).execute("drop table " + table);
          assertThatThrownBy(() ->
                  new TransactionTemplate(manager)
                      .executeWithoutResult(
                          status -> context.getBean(EscrowTemplate.class).send("bare", "x")))
              .hasMessageContaining(table);
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> ApplicationHealth.of(context).status(), "DOWN"::equals);
          assertThat(ApplicationHealth.of(context).details().get("tables"))
              .asString()
              .contains(table);

          new ApplicationDatabase(source).createTables();

          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> ApplicationHealth.of(context).status(), "UP"::equals);
        });
  }

  @Test
  void keepSentIsRefusedWithoutItsModeItsUnitOrItsTable(TestServer.Running server) {
    ApplicationContextRunner runner =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withPropertyValues(
                "escrowmq.client.servers=" + server.address(),
                "escrowmq.client.recovery.keep-sent=24h")
            .withBean(
                DataSource.class,
                () -> new DriverManagerDataSource("jdbc:h2:mem:unkept;DB_CLOSE_DELAY=-1"));
    runner
        .withPropertyValues("escrowmq.client.transactions=half")
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("needs the mode outbox"));
    runner
        .withPropertyValues("escrowmq.client.recovery.keep-sent=24")
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("1 second to 30 days"));
    runner.run(context -> {
      new JdbcTemplate(context.getBean(DataSource.class)).execute("drop table escrow_outbox_sent");
      assertThatThrownBy(context.getBean(Outbox.class)::resume)
          .hasMessageContaining("escrow_outbox_sent is missing");
    });
  }
}
