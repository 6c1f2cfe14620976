package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.inbox.InboxBatch;
import io.escrowmq.light.Wire;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.OnceInDatabase;
import io.escrowmq.spring.internal.checkpoints.CheckpointedTransaction;
import io.escrowmq.spring.internal.checkpoints.GroupSession;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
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

/** Runs listener methods in transactions that record their messages in the inbox. Thread-safe. */
public final class InboxTransactions {

  private static final Logger log = LoggerFactory.getLogger(InboxTransactions.class);

  private final DatabaseAccess database;
  private final MethodTransaction defaultTransaction;
  private final Inbox inbox;
  private volatile boolean ready;

  InboxTransactions(OnceInDatabase once) {
    this.defaultTransaction = once.transaction();
    this.database = defaultTransaction.database();
    this.inbox = database.schema().name().map(Inbox::inSchema).orElseGet(Inbox::create);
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
                  + " exists: './mq ddl --vendor VENDOR' prints its script (docs/spring-tables.md); or set"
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
    GroupSession session = attempt.session();
    if (session == null) {
      return run(
          transaction,
          group,
          messages,
          attempt,
          connection -> callUnprocessed(connection, method, group, messages, attempt));
    }
    Map<String, List<String>> keys =
        messages.stream()
            .collect(
                Collectors.groupingBy(
                    it -> Wire.broker(it.content().received()).orElseThrow(),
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
              group,
              messages,
              attempt,
              connection -> {
                checkpointed.begin(connection, keys.keySet());
                Optional<Object> result =
                    callUnprocessed(connection, deriving, group, messages, attempt);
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

  private @Nullable Object run(
      MethodTransaction transaction,
      String group,
      List<IncomingMessage> messages,
      ListenerAttempt attempt,
      MethodTransaction.Work<Optional<Object>> work)
      throws Exception {
    try {
      return transaction
          .run(connection -> {
            Optional<Object> result = work.on(connection);
            attempt.watchCommit();
            return result;
          })
          .orElse(null);
    } catch (SQLException | RuntimeException e) {
      attempt.onTransactionFailure(e);
      if (attempt.isInDoubt() && areProcessed(group, messages, e)) {
        attempt.markCommitted();
      }
      throw e;
    }
  }

  private Optional<Object> callUnprocessed(
      Connection connection,
      ListenerMethod method,
      String group,
      List<IncomingMessage> messages,
      ListenerAttempt attempt)
      throws Exception {
    InboxBatch rows = recordInInbox(connection, group, messages);
    if (!ready && !database.listsTenants()) {
      ready = true;
    }
    Set<String> newIds = new HashSet<>(rows.newKeys());
    List<IncomingMessage> unprocessed = new ArrayList<>(messages);
    unprocessed.removeIf(it -> !newIds.remove(it.id())); // a batch may contain a message twice
    if (unprocessed.size() < messages.size()) {
      log.debug(
          "{} has already processed {} of these messages: {}",
          group,
          messages.size() - unprocessed.size(),
          messages);
    }
    if (unprocessed.isEmpty()) {
      return Optional.empty();
    }
    Object result = attempt.call(method, unprocessed);
    rows.verify(connection);
    attempt.verifySharing(connection);
    return Optional.ofNullable(result);
  }

  /**
   * Returns whether the messages are in the inbox after a commit has thrown; the commit may have
   * succeeded and only its response been lost. The check inserts the rows and rolls back, because
   * an insert, unlike a query, waits for a commit in progress.
   *
   * @return false also if the check itself fails
   */
  private boolean areProcessed(String group, List<IncomingMessage> messages, Exception failure) {
    PlatformTransactionManager manager = defaultTransaction.manager();
    try {
      TransactionStatus status = manager.getTransaction(defaultTransaction.definition());
      try {
        return database.inTransaction(
            connection -> recordInInbox(connection, group, messages).newKeys().isEmpty());
      } finally {
        manager.rollback(status);
      }
    } catch (SQLException | RuntimeException e) {
      failure.addSuppressed(
          new IllegalStateException("the outcome of the transaction is unknown", e));
      return false;
    }
  }

  private InboxBatch recordInInbox(
      Connection connection, String group, List<IncomingMessage> messages) throws SQLException {
    Map<String, byte[]> bodies = new HashMap<>();
    for (IncomingMessage message : messages) {
      byte[] other = bodies.put(message.id(), message.body());
      if (other != null && !Arrays.equals(other, message.body())) {
        // One by one, the first message is processed, and the second is refused by the inbox.
        throw new IllegalStateException("two different messages have the id " + message.id());
      }
    }
    try {
      return inbox.insertEach(connection, group, bodies);
    } catch (SQLException e) {
      ready = false;
      throw e;
    }
  }
}
