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
 * Has a listener's effects in the database happen once: they are one transaction with a row of the
 * inbox. Thread-safe.
 */
public final class OnceInDatabase {

  private static final Logger log = LoggerFactory.getLogger(OnceInDatabase.class);

  private final BusinessDatabase database;
  private final TransactionTemplate transactions;
  private final Inbox inbox = Inbox.create();
  private volatile boolean ready;

  /**
   * For all listeners of an application.
   *
   * @param manager of the transactions in that database
   */
  public OnceInDatabase(BusinessDatabase database, PlatformTransactionManager manager) {
    this.database = database;
    this.transactions = new TransactionTemplate(manager);
  }

  /**
   * The same, with the one of an application's transaction managers that commits in that database;
   * with a new one if none does.
   *
   * @param managers all of them by the names of their beans
   * @param preferred the only one or the primary one, if there is such a one
   * @throws SetupException if several would do
   */
  public static OnceInDatabase among(
      BusinessDatabase database,
      Map<String, PlatformTransactionManager> managers,
      @Nullable PlatformTransactionManager preferred) {
    DataSource target = BusinessDatabase.target(database.source());
    return new OnceInDatabase(database, new ManagerChoice(target, managers).among(preferred));
  }

  /**
   * Why listeners cannot work yet; their messages are tried again until they can. Asks the database
   * until the table was there once.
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
              "The table escrow_inbox is missing, and @EscrowListener methods fail until it is"
                  + " there: see docs/spring.md, Tables, or set escrowmq.client.create-tables=always");
    } catch (SQLException e) {
      return Optional.of("@EscrowListener methods wait for the database: " + e.getMessage());
    }
  }

  /**
   * Calls the method with messages that the group has not worked on; rolls back if it fails.
   *
   * @return what the method returns; null if it was not called
   */
  @Nullable Object call(ListenerMethod method, String group, List<IncomingMessage> messages)
      throws Exception {
    return inTransaction(
            connection -> {
              Set<IncomingMessage> news = note(connection, group, messages);
              if (news.size() < messages.size()) {
                log.debug(
                    "{} has worked on {} of these messages already: {}",
                    method,
                    messages.size() - news.size(),
                    messages);
              }
              return news.isEmpty()
                  ? Optional.empty()
                  : Optional.ofNullable(
                      method.call(messages.stream().filter(news::contains).toList()));
            })
        .orElse(null);
  }

  BusinessDatabase database() {
    return database;
  }

  /** The application's work, which may throw anything. */
  @FunctionalInterface
  interface Work<T> {
    T on(Connection connection) throws Exception;
  }

  /** Does it in a transaction of the database; if it throws, rolls back and throws the same. */
  <T> T inTransaction(Work<T> work) throws Exception {
    try {
      return Objects.requireNonNull(
          transactions.execute(status -> {
            try {
              return database.inTransaction(connection -> carried(work, connection));
            } catch (SQLException e) {
              throw new Failure(e);
            }
          }));
    } catch (Failure e) {
      throw e.cause;
    }
  }

  private static <T> T carried(Work<T> work, Connection connection) {
    try {
      return work.on(connection);
    } catch (Exception e) { // whatever the application throws
      throw new Failure(e);
    }
  }

  /** Returns those that had no row. Always in one order: others may have some of them too. */
  private Set<IncomingMessage> note(
      Connection connection, String group, List<IncomingMessage> messages) throws SQLException {
    Set<IncomingMessage> news = Collections.newSetFromMap(new IdentityHashMap<>());
    for (IncomingMessage message :
        messages.stream().sorted(Comparator.comparing(IncomingMessage::id)).toList()) {
      boolean first = inbox.once(connection, group, message.id(), message.body(), same -> {});
      if (first) {
        news.add(message);
      }
    }
    return news;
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
