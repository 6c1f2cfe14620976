package io.escrowmq.spring;

import io.escrowmq.inbox.Inbox;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Makes a listener's effects in the database happen exactly once, by committing them in one
 * transaction with a row of the inbox. Thread-safe.
 */
public final class OnceInDatabase {

  private static final Logger log = LoggerFactory.getLogger(OnceInDatabase.class);

  private final BusinessDatabase database;
  private final TransactionTemplate transactions;
  private final Inbox inbox = Inbox.create();
  private volatile boolean ready;

  /**
   * Creates the instance that all listeners of an application share.
   *
   * @param manager the transaction manager of that database
   */
  public OnceInDatabase(BusinessDatabase database, PlatformTransactionManager manager) {
    this.database = database;
    this.transactions = new TransactionTemplate(manager);
  }

  /**
   * Creates the instance with the application's transaction manager for that database, or with a
   * new manager if there is none.
   *
   * @param managers all transaction managers by bean name
   * @param preferred the only or the primary manager, if there is one
   * @throws SetupException if several managers match
   */
  public static OnceInDatabase among(
      BusinessDatabase database,
      Map<String, PlatformTransactionManager> managers,
      @Nullable PlatformTransactionManager preferred) {
    DataSource target = BusinessDatabase.target(database.source());
    return new OnceInDatabase(
        database, new TransactionManagerSelector(target, managers).select(preferred));
  }

  /**
   * Returns the reason why listeners cannot run yet; their messages are retried until they can.
   * Queries the database until the table has been found once.
   */
  Optional<String> trouble() {
    if (ready) {
      return Optional.empty();
    }
    try {
      ready = database.hasTable("escrow_inbox");
      return ready
          ? Optional.empty()
          : Optional.of(
              "The table escrow_inbox is missing, and @EscrowListener methods fail until it"
                  + " exists: see docs/spring.md, Tables, or set"
                  + " escrowmq.client.create-tables=always");
    } catch (SQLException e) {
      return Optional.of("@EscrowListener methods are waiting for the database: " + e.getMessage());
    }
  }

  /**
   * Calls the method with the messages that the group has not processed yet, and rolls back if the
   * method fails.
   *
   * @return the result of the method; null if it was not called
   */
  @Nullable Object call(ListenerMethod method, String group, List<IncomingMessage> messages)
      throws Exception {
    return inTransaction(
            connection -> {
              Set<IncomingMessage> unprocessed = recordInInbox(connection, group, messages);
              if (unprocessed.size() < messages.size()) {
                log.debug(
                    "{} has already processed {} of these messages: {}",
                    method,
                    messages.size() - unprocessed.size(),
                    messages);
              }
              return unprocessed.isEmpty()
                  ? Optional.empty()
                  : Optional.ofNullable(
                      method.call(messages.stream().filter(unprocessed::contains).toList()));
            })
        .orElse(null);
  }

  BusinessDatabase database() {
    return database;
  }

  /** The application's work, which may throw any exception. */
  @FunctionalInterface
  interface Work<T> {
    T on(Connection connection) throws Exception;
  }

  /**
   * Runs the work in a database transaction. If the work throws, rolls back and rethrows the
   * exception.
   */
  <T> T inTransaction(Work<T> work) throws Exception {
    try {
      return Objects.requireNonNull(
          transactions.execute(status -> {
            try {
              return database.inTransaction(connection -> runWrapped(work, connection));
            } catch (SQLException e) {
              throw new Failure(e);
            }
          }));
    } catch (Failure e) {
      throw e.cause;
    }
  }

  private static <T> T runWrapped(Work<T> work, Connection connection) {
    try {
      return work.on(connection);
    } catch (Exception e) { // any exception of the application
      throw new Failure(e);
    }
  }

  /**
   * Inserts the inbox rows, and returns the messages that had none. Inserts in id order, because
   * concurrent batches may contain some of the same messages.
   */
  private Set<IncomingMessage> recordInInbox(
      Connection connection, String group, List<IncomingMessage> messages) throws SQLException {
    Set<IncomingMessage> unprocessed = Collections.newSetFromMap(new IdentityHashMap<>());
    for (IncomingMessage message :
        messages.stream().sorted(Comparator.comparing(IncomingMessage::id)).toList()) {
      boolean first = inbox.once(connection, group, message.id(), message.body(), same -> {});
      if (first) {
        unprocessed.add(message);
      }
    }
    return unprocessed;
  }

  /** Carries the application's exception through the transaction, which it rolls back. */
  private static final class Failure extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final Exception cause;

    private Failure(Exception cause) {
      super(cause);
      this.cause = cause;
    }
  }
}
