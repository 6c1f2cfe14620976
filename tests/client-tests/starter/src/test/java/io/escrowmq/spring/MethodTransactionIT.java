package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A rollback between the end of a listener or step and its commit fails the commit. */
@ExtendWith(TestServer.class)
class MethodTransactionIT {
  private static final String ENDED = "the database has already ended it";

  @Test
  void aCaughtErrorOnPostgres(TestServer.Running server) throws Exception {
    DataSource source = new DriverManagerDataSource(server.postgres().url("method_ends"));
    assertDetected(
        source,
        () ->
            assertThatThrownBy(() -> new JdbcTemplate(source).execute("select 1 / 0"))
                .hasMessageContaining("division by zero"));
  }

  /** The statement "rollback" has the effect of a caught deadlock. */
  @Test
  @Tag("mariadb")
  void aCaughtDeadlockOnMariaDb() throws Exception {
    try (DevMariaDb database = DevMariaDb.start()) {
      DataSource source = new DriverManagerDataSource(database.url("method_ends"));
      assertDetected(source, () -> new JdbcTemplate(source).execute("rollback"));
      assertAll(
          () -> assertJoiningHidesNoRollback(source),
          () -> assertJoiningInSavepointCommits(source));
    }
  }

  private static void assertJoiningHidesNoRollback(DataSource source) throws Exception {
    MethodTransaction method = watched(new JdbcTransactionManager(source));
    TransactionStatus outer = method.manager().getTransaction(null);
    new JdbcTemplate(source).execute("rollback");
    method.run(connection -> "");
    assertThatThrownBy(() -> method.manager().commit(outer)).hasMessageContaining(ENDED);
  }

  private static void assertJoiningInSavepointCommits(DataSource source) throws Exception {
    JdbcTemplate sql = new JdbcTemplate(source);
    sql.execute("create table answer (id int)");
    MethodTransaction method = watched(new JdbcTransactionManager(source));
    TransactionStatus outer = method.manager().getTransaction(null);
    Object savepoint = outer.createSavepoint();
    method.run(connection -> sql.update("insert into answer values (1)"));
    outer.releaseSavepoint(savepoint);
    method.manager().commit(outer);
    assertThat(sql.queryForList("select id from answer", Integer.class)).containsExactly(1);
  }

  private static void assertDetected(DataSource source, Runnable fault) throws Exception {
    MethodTransaction plain = watched(new JdbcTransactionManager(source));
    TransactionSynchronization callback =
        new TransactionSynchronization() {
          @Override
          public void beforeCompletion() {
            fault.run();
          }
        };
    assertThatThrownBy(() ->
            plain.run(connection -> {
              TransactionSynchronizationManager.registerSynchronization(callback);
              return "";
            }))
        .hasMessageContaining(ENDED);

    TransactionStatus outer = plain.manager().getTransaction(null);
    plain.run(connection -> "");
    fault.run();
    assertThatThrownBy(() -> plain.manager().commit(outer)).hasMessageContaining(ENDED);

    JdbcTransactionManager observed = new JdbcTransactionManager(source);
    observed.addListener(
        new TransactionExecutionListener() {
          @Override
          public void beforeCommit(TransactionExecution transaction) {
            fault.run();
          }
        });
    assertThatThrownBy(() -> watched(observed).run(connection -> "")).hasMessageContaining(ENDED);

    JdbcTransactionManager extended =
        new JdbcTransactionManager(source) {
          private static final long serialVersionUID = 1L;

          @Override
          protected void prepareForCommit(DefaultTransactionStatus status) {
            fault.run();
          }
        };
    assertThatThrownBy(() -> watched(extended).run(connection -> "")).hasMessageContaining(ENDED);
  }

  private static MethodTransaction watched(JdbcTransactionManager manager) {
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    return new InboxDatabase(new ApplicationDatabase(manager.getDataSource()), manager)
        .transaction();
  }
}
