package io.escrowmq.matrix;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.saga.Saga;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.setup.EscrowBeans;
import io.escrowmq.test.EscrowServer;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.messaging.converter.StringMessageConverter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ClassUtils;

/**
 * Runs all cells that must start in one application, and recounts their effects. Extended for each
 * database.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MethodMatrixContract {

  private static final List<Cell> STARTING =
      Cell.ALL.stream().filter(cell -> cell.refusal().isEmpty()).toList();

  /** Hundreds of failures are intended, and each would log a stack trace. */
  private static final List<String> SILENCED =
      List.of("io.escrowmq", "org.springframework.context", "org.mariadb");

  final HikariDataSource source = new HikariDataSource();
  final JdbcTemplate sql = new JdbcTemplate(source);
  private EscrowServer server;
  private URLClassLoader compiled;
  private Ledger ledger;
  private AnnotationConfigApplicationContext application;

  /** Starts the database, and returns its URL. */
  abstract String startDatabase();

  abstract void stopDatabase();

  /** Causes an SQL error that ends the current transaction, and catches it. */
  abstract void catchSqlError(String name);

  @BeforeAll
  void start(@TempDir Path folder) throws IOException {
    setLogLevel(Boolean.getBoolean("escrowmq.matrix.log") ? null : LogLevel.ERROR);
    server = EscrowServer.start();
    source.setJdbcUrl(startDatabase());
    sql.execute("create table entry (cell varchar(40), side varchar(10))");
    compiled = Cell.compileAll(folder);
    ledger =
        new Ledger(
            source,
            new TransactionTemplate(new JdbcTransactionManager(source)),
            this::catchSqlError);
    application = application(STARTING);
    application.register(MatrixApplication.Outcomes.class);
    application.refresh();
    STARTING.forEach(this::trigger);
  }

  @AfterAll
  void stop() throws IOException {
    try (EscrowServer stoppedServer = server;
        URLClassLoader closedLoader = compiled;
        source;
        AnnotationConfigApplicationContext stoppedApplication = application) {
      // Closes each of them, also if the start has failed.
    } finally {
      stopDatabase();
      setLogLevel(null);
    }
  }

  private void setLogLevel(LogLevel level) {
    LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());
    SILENCED.forEach(name -> logging.setLogLevel(name, level));
  }

  /** Returns an application with the starter and these cells, which is not started yet. */
  AnnotationConfigApplicationContext application(List<Cell> cells) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    context.setClassLoader(compiled);
    TestPropertyValues.of(
            "escrowmq.client.servers=" + server.address(),
            "escrowmq.client.create-tables=always",
            "escrowmq.client.send.without-transaction=outbox",
            "matrix.timeout=" + Variant.TIMEOUT_SECONDS,
            "matrix.manager=" + MatrixApplication.SECOND_MANAGER)
        .applyTo(context);
    // A registered singleton is not closed with the application.
    context.getBeanFactory().registerSingleton(DataSource.class.getName(), source);
    context.getBeanFactory().registerSingleton("ledger", ledger);
    context.register(MatrixApplication.class);
    cells.forEach(cell -> cell.classes(compiled).forEach(context::register));
    for (String name : ImportCandidates.load(AutoConfiguration.class, compiled)) {
      if (name.startsWith("io.escrowmq.spring.")) {
        context.register(ClassUtils.resolveClassName(name, compiled));
      }
    }
    return context;
  }

  private void trigger(Cell cell) {
    if (cell.kind().isListener()) {
      application.getBean(EscrowTemplate.class).send(cell.name(), "payload");
      return;
    }
    Saga<String> saga = Saga.of("matrix", String.class).step(cell.name(), payload -> payload);
    application
        .getBean(Sagas.class)
        .start(
            cell.kind() == MethodKind.UNDO ? saga.pivot("refuse", payload -> payload) : saga,
            cell.name(),
            "payload");
  }

  @TestFactory
  Stream<DynamicTest> aMethodThatStartsHasItsEffectsOnceInTheTransactionThatItDeclares() {
    MatrixApplication.Outcomes outcomes = application.getBean(MatrixApplication.Outcomes.class);
    await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(
            () -> assertThat(STARTING).filteredOn(cell -> !hasEnded(cell, outcomes)).isEmpty());
    return STARTING.stream().map(cell -> dynamicTest(cell.toString(), () -> recount(cell)));
  }

  private static boolean hasEnded(Cell cell, MatrixApplication.Outcomes outcomes) {
    return cell.kind().isListener()
        ? outcomes.acknowledged.contains(cell.name())
        : outcomes.ends.containsKey(cell.name());
  }

  private void recount(Cell cell) {
    Variant variant = cell.variant();
    Ledger.Settings settings = ledger.settings(cell.name());
    assertThat(ledger.entries(cell.name()))
        .as("%s", cell)
        .containsExactlyInAnyOrder("debit", "credit");
    variant.isolation.ifPresent(
        level -> assertThat(settings.isolation()).as("%s", cell).isEqualTo(level));
    assertThat(settings.secondsLeft())
        .as("%s", cell)
        .isBetween(variant.hasTimeout ? 1 : 0, variant.hasTimeout ? Variant.TIMEOUT_SECONDS : 0);
    assertThat(settings.manager()).as("%s", cell).isEqualTo(variant.manager);
  }

  @Test
  void aMessageOfATransactionThatTheDatabaseHasEndedIsNotDelivered() {
    sendInBrokenTransactions(application.getBean(EscrowTemplate.class), "outbox");
  }

  @Test
  void aHalfMessageOfATransactionThatTheDatabaseHasEndedIsNotDelivered() throws SQLException {
    BusinessDatabase database = application.getBean(BusinessDatabase.class);
    EscrowBeans.createTables(database);
    try (Outbox outbox =
        EscrowBeans.outbox(
            application.getBean(ServerAddress.class),
            OutboxSettings.defaults("half", TransactionMode.HALF, true),
            Optional.of(database))) {
      sendInBrokenTransactions(EscrowBeans.template(outbox, new StringMessageConverter()), "half");
    }
  }

  @Test
  void aMessageAfterACommitThatWasARollbackIsNotSent() {
    try (Outbox outbox =
        EscrowBeans.outbox(
            application.getBean(ServerAddress.class),
            OutboxSettings.defaults("after-commit", TransactionMode.AFTER_COMMIT, false),
            Optional.empty())) {
      sendInBrokenTransactions(EscrowBeans.template(outbox, new StringMessageConverter()), "after");
    }
  }

  private void sendInBrokenTransactions(EscrowTemplate messages, String topic) {
    TransactionTemplate transaction =
        new TransactionTemplate(application.getBean(PlatformTransactionManager.class));
    Runnable send = () -> messages.send(topic, "without its debit");
    List<List<Runnable>> orders =
        List.of(
            List.of(send, () -> catchSqlError(topic + 1)),
            List.of(() -> catchSqlError(topic + 2), send),
            List.of(send, () -> Ledger.beforeCommit(() -> catchSqlError(topic + 3))));
    for (List<Runnable> order : orders) {
      assertThatThrownBy(() ->
              transaction.executeWithoutResult(status -> {
                ledger.book(topic, "lost");
                order.forEach(Runnable::run);
              }))
          .hasRootCauseInstanceOf(SQLException.class);
    }
    transaction.executeWithoutResult(status -> {
      ledger.book(topic, "debit");
      messages.send(topic, "marker");
    });

    server.topic(topic).hasTexts("marker");
    assertThat(ledger.entries(topic)).containsExactly("debit");
  }
}
