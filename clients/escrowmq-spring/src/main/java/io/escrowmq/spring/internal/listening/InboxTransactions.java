package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.checkpoints.CheckpointedTransaction;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.PartialCommitException;
import io.escrowmq.spring.internal.transactions.WatchingProxy;
import io.escrowmq.tables.PooledConnections.Action;
import io.escrowmq.tables.PooledConnections.Reset;
import io.escrowmq.tables.internal.ConfirmedCommit;
import io.escrowmq.tables.internal.WorkTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs listener methods in transactions that record their messages in the inbox. Thread-safe. */
public final class InboxTransactions {

  private static final Logger log = LoggerFactory.getLogger(InboxTransactions.class);

  private final DatabaseAccess database;
  private final MethodTransaction defaultTransaction;
  private final Inbox inbox;
  private final InboxDeferral deferral;
  private volatile boolean ready;

  InboxTransactions(InboxDatabase once) {
    this.defaultTransaction = once.transaction();
    this.database = defaultTransaction.database();
    this.inbox = database.schema().name().map(Inbox::inSchema).orElseGet(Inbox::create);
    this.deferral = new InboxDeferral(database);
  }

  /**
   * Returns the reason why listeners cannot run yet; their messages are retried until they can.
   * Queries the database until the table has been found, and again after a failed insert.
   */
  public Optional<String> trouble() {
    if (ready) {
      return Optional.empty();
    }
    try {
      ready = database.hasTable("escrow_inbox");
      return ready
          ? Optional.empty()
          : Optional.of(
              "The table "
                  + database.qualified("escrow_inbox")
                  + " is missing, and @EscrowListener methods fail until it"
                  + " exists: './mq ddl --vendor VENDOR' prints its script (docs/reference/spring-tables.md); or set"
                  + " escrowmq.client.create-tables=always");
    } catch (SQLException | RuntimeException e) { // a DataSource may throw without a tenant
      return Optional.of("@EscrowListener methods are waiting for the database: " + e.getMessage());
    }
  }

  /**
   * Calls the method with the messages that the group has not processed yet, and rolls back if the
   * method fails.
   *
   * @param attempt is marked as committed if the transaction commits, even if this method throws
   * @return the result of the method; null if it was not called
   */
  @Nullable Object call(
      MethodTransaction transaction,
      ListenerMethod method,
      String group,
      List<IncomingMessage> messages,
      ListenerAttempt attempt)
      throws Exception {
    return call(transaction, method, new InboxRows(inbox, group, messages, null), attempt);
  }

  private @Nullable Object call(
      MethodTransaction transaction, ListenerMethod method, InboxRows rows, ListenerAttempt attempt)
      throws Exception {
    GroupSession session = attempt.session();
    if (session == null) {
      return run(
          transaction,
          rows,
          attempt,
          connection -> callUnprocessed(connection, method, rows, attempt));
    }
    Map<String, List<String>> keys =
        rows.messages().stream()
            .collect(
                Collectors.groupingBy(
                    it -> Wire.broker(ReceivedMessage.of(it).received()).orElseThrow(),
                    Collectors.mapping(IncomingMessage::id, Collectors.toList())));
    CheckpointedTransaction checkpointed = new CheckpointedTransaction(session);
    ListenerMethod deriving =
        some -> {
          checkpointed.beforeCall(some.stream().map(IncomingMessage::id).toList());
          return method.call(some);
        };
    try (checkpointed) {
      Object answer =
          run(
              transaction,
              rows,
              attempt,
              connection -> {
                checkpointed.begin(connection, keys.keySet());
                Optional<Object> result = callUnprocessed(connection, deriving, rows, attempt);
                checkpointed.verify(connection, keys);
                return result;
              });
      if (attempt.isInDoubt()) { // the transaction manager has no callbacks
        checkpointed.afterCommit();
      }
      return answer;
    } catch (Exception e) { // any exception of the application
      if (attempt.isCommitted()) {
        checkpointed.afterCommit();
      }
      checkpointed.verifyAfter(e);
      throw e;
    }
  }

  /**
   * Like {@link #call}, for a listener that {@link InboxDeferral#suits}. The row of a first
   * delivery shares the round trip of the commit. If the message is a duplicate after all, the
   * method's effects are rolled back, and its failure is not reported.
   */
  @Nullable Object callDeferring(
      MethodTransaction transaction,
      ListenerMethod method,
      String group,
      List<IncomingMessage> messages,
      ListenerAttempt attempt)
      throws Exception {
    // An interceptor's transaction commits later, and could not be repeated here.
    if (ready
        && deferral.isFirstDelivery(messages.getFirst())
        && !TransactionSynchronizationManager.isActualTransactionActive()) {
      InboxRows rows = new InboxRows(inbox, group, messages, deferral);
      try {
        return call(transaction, method, rows, attempt);
      } catch (Exception | Error e) { // any exception of the application
        if (!rows.isUnwritten()) {
          throw e;
        }
        RunningCall.current().ifPresent(RunningCall::requireNotAborted);
        if (!rows.hasMissedTable() && isNew(rows, e)) {
          throw e;
        }
        log.info(
            "{} has rolled {} back, and checks the inbox first: {}", group, messages, e.toString());
      }
      deferral.pause();
      attempt.reset();
    }
    return call(transaction, method, group, messages, attempt);
  }

  /**
   * Returns a dead-letter method that first takes its only message from the group that has given it
   * up. The result must be called in the transaction of the method's own inbox row.
   */
  ListenerMethod claiming(String group, ListenerMethod method) {
    return letters -> {
      IncomingMessage letter = letters.getFirst();
      boolean isNew =
          database.inTransaction(connection ->
              inbox.handledRows().claim(connection, group, letter.id(), letter.body()));
      return isNew ? method.call(letters) : null;
    };
  }

  /** Returns false for a duplicate, which a method may well refuse, and if the check fails. */
  private boolean isNew(InboxRows rows, Throwable failure) {
    InboxRows trial = new InboxRows(inbox, rows.group(), rows.messages(), null);
    try {
      return inTrial(connection -> !recordInInbox(connection, trial).isEmpty());
    } catch (SQLException | RuntimeException e) {
      failure.addSuppressed(e);
      return false;
    }
  }

  private @Nullable Object run(
      MethodTransaction transaction,
      InboxRows rows,
      ListenerAttempt attempt,
      MethodTransaction.Work<Optional<Object>> work)
      throws Exception {
    try {
      return transaction
          .run(
              new MethodTransaction.Work<Optional<Object>>() {
                @Override
                public Optional<Object> on(Connection connection) throws Exception {
                  Optional<Object> result = work.on(WatchingProxy.targetOf(connection));
                  attempt.watchCommit();
                  return result;
                }

                @Override
                public void verify(Connection connection) throws SQLException {
                  rows.verify(connection);
                }
              })
          .orElse(null);
    } catch (Exception | Error e) { // any exception of the application
      if (e instanceof SQLException || e instanceof RuntimeException) {
        attempt.onTransactionFailure((Exception) e);
      }
      if (!attempt.hasReachedCommit() && rows.mayBeCommitted() && isPartlyCommitted(rows)) {
        throw new PartialCommitException(e, rows.writtenIds());
      }
      if (attempt.isInDoubt() && !rows.isUnwritten() && areProcessed(rows, e)) {
        attempt.markCommitted();
      }
      throw e;
    }
  }

  /** The redelivery after a timeout or a shutdown would skip the rest of the work, too. */
  private boolean isPartlyCommitted(InboxRows rows) {
    return RunningCall.current()
        .map(call -> call.keepFailureIf(() -> hasOwnRows(rows)))
        .orElseGet(() -> hasOwnRows(rows));
  }

  /** Returns whether the rows of a transaction that was rolled back exist after all. */
  private boolean hasOwnRows(InboxRows rows) {
    try {
      return inTrial(connection -> {
        rows.verify(connection);
        return true;
      });
    } catch (SQLException | RuntimeException e) {
      log.debug("The rows of a failed listener are gone, or cannot be read", e);
      return false;
    }
  }

  private Optional<Object> callUnprocessed(
      Connection connection, ListenerMethod method, InboxRows rows, ListenerAttempt attempt)
      throws Exception {
    List<IncomingMessage> messages = rows.messages();
    Set<String> newIds = new HashSet<>(recordInInbox(connection, rows));
    if (!ready && !database.listsTenants()) {
      ready = true;
    }
    List<IncomingMessage> unprocessed = new ArrayList<>(messages);
    unprocessed.removeIf(it -> !newIds.remove(it.id())); // a batch may contain a message twice
    if (unprocessed.size() < messages.size()) {
      log.debug(
          "{} has already processed {} of these messages: {}",
          rows.group(),
          messages.size() - unprocessed.size(),
          messages);
    }
    if (unprocessed.isEmpty()) {
      return Optional.empty();
    }
    Object result;
    try (Reset _ = WorkTransaction.suspendTimeout(connection)) {
      result = attempt.call(method, unprocessed);
    }
    rows.verify(connection);
    attempt.verifySharing(connection);
    return Optional.ofNullable(result);
  }

  /**
   * Returns whether the messages are in the inbox after a commit has thrown; the commit may have
   * succeeded and only its response been lost.
   *
   * @return false also if the check itself fails
   */
  private boolean areProcessed(InboxRows rows, Throwable failure) {
    // A failover can still undo a commit that the standby has not confirmed.
    if (CauseChain.of(failure)
        .anyMatch(it ->
            it instanceof SQLException e
                && ConfirmedCommit.UNKNOWN_OUTCOME.equals(e.getSQLState()))) {
      return false;
    }
    try {
      // An insert, unlike a query, waits for a commit in progress.
      InboxRows trial = new InboxRows(inbox, rows.group(), rows.messages(), null);
      return inTrial(connection -> {
        boolean processed = recordInInbox(connection, trial).isEmpty();
        if (processed
            && CurrentTransaction.find().flatMap(CurrentTransaction::connection).isPresent()) {
          // The trial has written no row. Its commit waits until the standby has the rows it found.
          ConfirmedCommit.commit(connection);
        }
        return processed;
      });
    } catch (SQLException | RuntimeException e) {
      failure.addSuppressed(
          new IllegalStateException("the outcome of the transaction is unknown", e));
      return false;
    }
  }

  /** Runs statements in a transaction that is rolled back. */
  private <T> T inTrial(Action<T> statements) throws SQLException {
    PlatformTransactionManager manager = defaultTransaction.manager();
    TransactionStatus status = manager.getTransaction(defaultTransaction.definition());
    try {
      return database.inTransaction(connection -> {
        try (Reset _ = WorkTransaction.limitWaits(connection)) {
          return statements.apply(connection);
        }
      });
    } finally {
      manager.rollback(status);
    }
  }

  private Set<String> recordInInbox(Connection connection, InboxRows rows) throws SQLException {
    try {
      return rows.insert(connection);
    } catch (SQLException e) {
      ready = false;
      throw e;
    }
  }
}
