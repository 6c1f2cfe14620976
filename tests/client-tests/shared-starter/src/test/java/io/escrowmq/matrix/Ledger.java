package io.escrowmq.matrix;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * The work of every cell: a debit and a credit. The first call suffers the cell's fault between the
 * two. The first commit is followed by a failure, so that the message is delivered again.
 */
public final class Ledger {

  /** The name of the manager that has begun the thread's latest transaction. */
  static final ThreadLocal<String> MANAGER = new ThreadLocal<>();

  private final DataSource source;
  private final JdbcTemplate sql;
  private final TransactionTemplate service;
  private final Consumer<String> caughtSqlError;
  private final Map<String, Settings> settings = new ConcurrentHashMap<>();
  private final Set<String> faulted = ConcurrentHashMap.newKeySet();
  private final Set<String> committed = ConcurrentHashMap.newKeySet();

  /** The settings of the transaction in which a method ran. */
  record Settings(int isolation, int secondsLeft, String manager) {}

  /**
   * Creates the ledger.
   *
   * @param caughtSqlError makes the database end the current transaction, without an exception
   */
  Ledger(DataSource source, TransactionTemplate service, Consumer<String> caughtSqlError) {
    this.source = source;
    this.sql = new JdbcTemplate(source);
    this.service = service;
    this.caughtSqlError = caughtSqlError;
  }

  /** Called by the method of a cell. */
  public void transfer(String name) throws IOException {
    Cell cell = Cell.ALL.stream().filter(it -> it.name().equals(name)).findAny().orElseThrow();
    settings.put(name, currentSettings());
    book(name, "debit");
    if (faulted.add(name)) {
      suffer(cell);
      if (cell.variant().fault == Variant.Fault.CAUGHT_SQL_ERROR && isPostgres()) {
        return; // another statement would reveal the error
      }
    } else if (cell.kind() != MethodKind.WITHOUT_INBOX) {
      failAfterFirstCommit(name);
      if (cell.variant().fault == Variant.Fault.ROLLBACK_IN_CALLBACK && isPostgres()) {
        // A callback that leaves its tenant's schema has not rolled back.
        beforeCommit(() -> sql.execute("set local search_path = pg_catalog"));
      }
    }
    book(name, "credit");
  }

  void book(String name, String side) {
    sql.update("insert into entry values (?, ?)", name, side);
  }

  List<String> entries(String name) {
    return sql.queryForList("select side from entry where cell = ?", String.class, name);
  }

  Settings settings(String name) {
    return settings.get(name);
  }

  private boolean isPostgres() {
    return Objects.equals(
        sql.execute((ConnectionCallback<String>) it -> it.getMetaData().getDatabaseProductName()),
        "PostgreSQL");
  }

  private Settings currentSettings() {
    ConnectionHolder holder =
        (ConnectionHolder) TransactionSynchronizationManager.getResource(source);
    return new Settings(
        sql.execute((ConnectionCallback<Integer>) Connection::getTransactionIsolation),
        holder.hasTimeout() ? holder.getTimeToLiveInSeconds() : 0,
        MANAGER.get());
  }

  private void suffer(Cell cell) throws IOException {
    switch (cell.variant().fault) {
      case EXCEPTION -> {
        if (cell.kind() == MethodKind.WITHOUT_INBOX) {
          throw new IllegalStateException("Spring's own rules apply, so it is unchecked");
        }
        throw new IOException("a checked exception also rolls back");
      }
      case CAUGHT_SQL_ERROR -> caughtSqlError.accept(cell.name());
      case CAUGHT_SQL_ERROR_IN_CALLBACK -> beforeCommit(() -> caughtSqlError.accept(cell.name()));
      case CAUGHT_FAILURE_OF_SERVICE ->
          assertThatThrownBy(() ->
                  service.executeWithoutResult(status -> {
                    book(cell.name(), "fee");
                    throw new IllegalStateException("the service fails");
                  }))
              .hasMessage("the service fails");
      case ROLLBACK -> rollBackAndContinue(cell);
      case ROLLBACK_IN_CALLBACK -> beforeCommit(() -> rollBackAndContinue(cell));
      case ROLLBACK_ONLY -> {
        book(cell.name(), "fee");
        TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
      }
      case INTERRUPT -> {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted");
      }
    }
  }

  private void rollBackAndContinue(Cell cell) {
    sql.execute(
        (ConnectionCallback<?>)
            it -> {
              it.rollback();
              return true;
            });
    book(cell.name(), "fee");
  }

  static void beforeCommit(Runnable callback) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            callback.run();
          }
        });
  }

  private void failAfterFirstCommit(String name) {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            if (committed.add(name)) {
              throw new IllegalStateException("the acknowledgement is lost");
            }
          }
        });
  }
}
