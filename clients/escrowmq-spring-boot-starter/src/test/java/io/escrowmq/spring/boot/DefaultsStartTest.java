package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.internal.listening.InboxCleaner;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.flywaydb.core.Flyway;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests how each kind of application starts with the defaults. No server runs. */
class DefaultsStartTest {
  private final JdbcDataSource source = new JdbcDataSource();
  private final ApplicationContextRunner withoutDatabase =
      new ApplicationContextRunner()
          .withConfiguration(
              AutoConfigurations.of(
                  EscrowAutoConfiguration.class, ApplicationAvailabilityAutoConfiguration.class))
          .withPropertyValues("escrowmq.client.servers=127.0.0.1:1");
  private final ApplicationContextRunner embedded =
      withoutDatabase.withBean(DataSource.class, () -> source);
  private final ApplicationContextRunner administered =
      embedded.withPropertyValues("escrowmq.client.create-tables=never");

  record Sender(EscrowTemplate messages) {}

  static class Steps {
    @SagaStep(value = "note", undo = SagaStep.Undoing.NOTHING)
    void note(String text) {}
  }

  DefaultsStartTest() {
    source.setURL("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
  }

  @Test
  void anEmbeddedDatabaseGetsItsTablesAndTheSafeValues() {
    embedded.run(context -> {
      assertThat(DefaultOutbox.of(context.getBean(Outbox.class)).writesRows()).isTrue();
      assertThat(context.getBean(OnceInDatabase.class).checkpoints()).isTrue();
      assertThat(context.getBean(InboxCleaner.class).isRunning()).isTrue();
      assertThat(context.getBean(EscrowClientProperties.class).commit().timeout())
          .isEqualTo(OutboxSettings.DEFAULT_COMMIT_TIMEOUT);
      assertThatThrownBy(() -> context.getBean(EscrowTemplate.class).send("notes", "unbound"))
          .hasMessageContaining("without a transaction");
    });
    administered.run(context -> assertThat(context).hasNotFailed());
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "enqueue"})
  void anUnknownModeIsRefusedWithTheValidOnes(String mode) {
    embedded
        .withPropertyValues("escrowmq.client.transactions=" + mode)
        .run(context ->
            assertThat(
                    BeanUtils.instantiateClass(
                            Class.forName(
                                "org.springframework.boot.diagnostics.analyzer.BindFailureAnalyzer"),
                            FailureAnalyzer.class)
                        .analyze(context.getStartupFailure())
                        .getAction())
                .contains("AFTER_COMMIT", "HALF", "OUTBOX"));
  }

  @Test
  void missingTablesStopTheStartUntilTheNamedScriptHasRun() {
    administered.run(context ->
        assertThat(context)
            .getFailure()
            .hasMessageContainingAll(
                "escrow_inbox, escrow_inbox_checkpoint, escrow_outbox, escrow_outbox_relay, escrow_outbox_sent",
                "'./mq ddl --vendor h2'"));
    createAllTables();
    administered.run(context -> assertThat(context).hasNotFailed());

    new JdbcTemplate(source).execute("drop table escrow_step");
    administered
        .withUserConfiguration(Steps.class)
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("tables escrow_step"));
  }

  @Test
  void theUsualFlywayLocationCreatesAllTablesAndKeepsTheHistory() {
    usualFlyway().migrate();
    int applied = usualFlyway().info().applied().length;
    administered
        .withBean(Flyway.class, this::usualFlyway)
        .withUserConfiguration(Migration.class)
        .run(context -> assertThat(context).hasNotFailed());

    usualFlyway().validate();
    assertThat(usualFlyway().info().applied()).hasSize(applied);
  }

  private Flyway usualFlyway() {
    return Flyway.configure().dataSource(source).locations("classpath:escrowmq/flyway/h2").load();
  }

  static class Migration {
    Migration(Flyway flyway) {
      flyway.migrate();
    }
  }

  @Test
  void keepingSentMessagesCannotBeTurnedOff() {
    embedded
        .withPropertyValues("escrowmq.client.recovery.keep-sent=0")
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("1 second to 30 days"));
  }

  @Test
  void severalDataSourcesWithoutAPrimaryOneCountAsNoDatabase() {
    withoutDatabase
        .withUserConfiguration(ListenersStartTest.TwoDatabases.class)
        .run(context -> {
          assertThat(DefaultOutbox.of(context.getBean(Outbox.class)).writesRows()).isFalse();
          assertThat(ApplicationHealth.of(context).status()).isEqualTo("DOWN");
        });
  }

  @Test
  void aSenderWithoutABrokerIsReadyOnlyWithAnOutbox() {
    embedded
        .withUserConfiguration(Sender.class)
        .run(context -> {
          assertThat(readiness(context)).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC);
          assertThat(ApplicationHealth.of(context).status()).isEqualTo("DEGRADED");
        });
    withoutDatabase
        .withUserConfiguration(Sender.class)
        .run(context -> assertThat(readiness(context)).isEqualTo(ReadinessState.REFUSING_TRAFFIC));
    withoutDatabase.run(
        context -> assertThat(readiness(context)).isEqualTo(ReadinessState.ACCEPTING_TRAFFIC));
  }

  @Test
  void theBrokerCountsADelayUnlessATimeReplacesIt() {
    assertThat(storedProperties(it -> it.deliverAfter(Duration.ofMinutes(1))))
        .contains("TIMER_DELAY_MS\u000160000");
    assertThat(
            storedProperties(it -> it.deliverAfter(Duration.ofMinutes(1)).deliverAt(Instant.EPOCH)))
        .doesNotContain("TIMER_DELAY_MS");
  }

  /** Sends a message, and returns the properties of its outbox row. */
  private String storedProperties(UnaryOperator<OutgoingMessage> options) {
    DataSourceTransactionManager manager = new DataSourceTransactionManager(source);
    embedded
        .withBean(DataSourceTransactionManager.class, () -> manager)
        .run(context ->
            new TransactionTemplate(manager)
                .executeWithoutResult(status ->
                    options.apply(context.getBean(EscrowTemplate.class).to("notes")).send("due")));
    return new JdbcTemplate(source)
        .queryForObject(
            "select utf8tostring(properties) from escrow_outbox order by id desc limit 1",
            String.class);
  }

  @Test
  void aSenderThatLosesItsTableIsDownBeforeItsFirstSend() {
    embedded
        .withUserConfiguration(Sender.class)
        .run(context -> {
          new JdbcTemplate(source).execute("drop table escrow_outbox");
          assertDown(context, "escrow_outbox is missing");
        });
  }

  @Test
  void aSenderThatLosesItsDatabaseIsDown() {
    embedded
        .withUserConfiguration(Sender.class)
        .run(context -> {
          source.setURL("jdbc:h2:mem:absent;IFEXISTS=TRUE");
          assertDown(context, "cannot be read");
        });
  }

  @Test
  void aReadOnlyDatabaseCountsOnlyForASenderAndUntilItIsWritable() {
    AtomicBoolean readOnly = new AtomicBoolean();
    DataSource switched =
        new DelegatingDataSource(source) {
          @Override
          public Connection getConnection() throws SQLException {
            ProxyFactory proxy = new ProxyFactory(super.getConnection());
            proxy.setInterfaces(Connection.class);
            proxy.addAdvice(
                (MethodInterceptor)
                    call ->
                        call.getMethod().getName().equals("isReadOnly")
                            ? (Object) readOnly.get()
                            : call.proceed());
            return (Connection) proxy.getProxy();
          }
        };
    DataSourceTransactionManager manager = new DataSourceTransactionManager(switched);
    withoutDatabase
        .withBean(DataSource.class, () -> switched)
        .withBean(DataSourceTransactionManager.class, () -> manager)
        .withUserConfiguration(Sender.class)
        .run(context -> {
          context.getBean(ResumedTransactions.class).resume();
          readOnly.set(true);
          assertThat(ApplicationHealth.of(context).details()).doesNotContainKey("sends");

          readOnly.set(false);
          new TransactionTemplate(manager)
              .executeWithoutResult(
                  status -> context.getBean(EscrowTemplate.class).send("notes", "first"));
          readOnly.set(true);
          assertDown(context, "read-only");

          readOnly.set(false);
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> readiness(context), ReadinessState.ACCEPTING_TRAFFIC::equals);
        });
  }

  private static void assertDown(ApplicationContext context, String cause) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> ApplicationHealth.of(context).status(), "DOWN"::equals);
    assertThat(ApplicationHealth.of(context).details().get("sends")).asString().contains(cause);
    assertThat(readiness(context)).isEqualTo(ReadinessState.REFUSING_TRAFFIC);
  }

  private static ReadinessState readiness(ApplicationContext context) {
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
    return context.getBean(ApplicationAvailability.class).getReadinessState();
  }

  private void createAllTables() {
    new JdbcTemplate(source)
        .execute(TableSchema.DEFAULT.script(DatabaseVendor.H2, ApplicationTable.values()));
  }
}
