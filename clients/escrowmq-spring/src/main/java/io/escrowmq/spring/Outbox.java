package io.escrowmq.spring;

import io.escrowmq.light.Received;
import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.outbox.OutboxRelay;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.messages.ExternalizedEvents;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.AfterCommitPath;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.sending.DatabasePaths;
import io.escrowmq.spring.internal.sending.FailedSendVeto;
import io.escrowmq.spring.internal.sending.LastDecision;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.sending.TransactionMessages;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Sends an application's messages, either immediately or with the current transaction. Connects at
 * the first message. Thread-safe.
 */
public final class Outbox implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Outbox.class);

  private final PlainSender plain;
  private final CommitPath path;
  private final CommitPath afterCommit;
  private final OutboxSettings settings;
  final ExternalizedEvents events = new ExternalizedEvents();

  Outbox(PlainSender plain, CommitPath path) {
    this(
        plain,
        path,
        new OutboxSettings(
            Optional.empty(), TransactionMode.AUTO, OutboxSettings.DEFAULT_COMMIT_TIMEOUT));
  }

  Outbox(PlainSender plain, CommitPath path, OutboxSettings settings) {
    this.plain = plain;
    this.path = path;
    this.afterCommit = new AfterCommitPath(plain);
    this.settings = settings;
  }

  /** Returns the configured mode. */
  public TransactionMode mode() {
    return settings.transactions();
  }

  /** Returns the running relays, one for each tenant's table {@code escrow_outbox}. */
  public List<OutboxRelay> relays() {
    return databasePaths().map(DatabasePaths::relays).orElseGet(List::of);
  }

  /**
   * Applies {@link OutboxRelay#flush} to each tenant's table, and returns the number of unsent
   * rows.
   *
   * @throws IllegalStateException if a table cannot be read
   */
  public long flush(Duration timeout) {
    return databasePaths().map(paths -> paths.flush(timeout)).orElse(0L);
  }

  /** Checks the table that the mode needs, and returns a line if it is missing. */
  public List<String> problems() {
    return databasePaths().flatMap(DatabasePaths::missingTable).stream().toList();
  }

  /**
   * Whether the application sends in transactions, and the last {@link #problems} fail them all.
   */
  public boolean failsAllSends() {
    return databasePaths().filter(DatabasePaths::failsAllSends).isPresent();
  }

  /** Returns the database once {@link TransactionMode#ENQUEUE} is selected. Does not block. */
  Optional<BusinessDatabase> enqueueDatabase() {
    return databasePaths().flatMap(DatabasePaths::enqueueDatabase);
  }

  private Optional<DatabasePaths> databasePaths() {
    return path instanceof DatabasePaths paths ? Optional.of(paths) : Optional.empty();
  }

  /** Returns the name that identifies the application. */
  String group() {
    return client().group();
  }

  SharedClient client() {
    return plain.client();
  }

  void send(MessageDraft message) {
    try {
      transactionFor(message).ifPresentOrElse(it -> it.add(message), () -> sendPlain(message));
    } catch (SendFailedException | IllegalStateException e) {
      FailedSendVeto.register(e);
      throw e;
    }
  }

  SendReceipt sendForReceipt(MessageDraft message) {
    try {
      return transactionFor(message)
          .map(it -> new SendReceipt(it.addForId(message), Optional.empty()))
          .orElseGet(() -> sendPlain(message));
    } catch (SendFailedException | IllegalStateException e) {
      FailedSendVeto.register(e);
      throw e;
    }
  }

  private SendReceipt sendPlain(MessageDraft message) {
    LastDecision.await();
    return plain.send(message);
  }

  /** Checks a message, and returns the transaction that it joins; empty for a plain send. */
  private Optional<TransactionMessages> transactionFor(MessageDraft message) {
    requireNoReactiveTransaction(message);
    validate(message);
    if (!inTransaction()) {
      return Optional.empty();
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException(
          message
              + " was sent within a read-only transaction, which messages cannot join: remove"
              + " readOnly, or send outside the transaction");
    }
    boolean completed =
        CurrentTransaction.find()
            .map(CurrentTransaction::isCompleted)
            .orElseGet(() ->
                TransactionMessages.find(path)
                    .filter(TransactionMessages::isCompleted)
                    .isPresent());
    if (completed) {
      // An exception from an after-commit callback would look like a failed commit to the caller.
      return Optional.of(TransactionMessages.of(afterCommit));
    }
    return CurrentTransaction.canCommitWrites()
        ? Optional.of(TransactionMessages.of(path))
        : Optional.empty();
  }

  CompletableFuture<SendReceipt> sendAsync(MessageDraft message) {
    requireNoReactiveTransaction(message);
    if (inTransaction()) {
      throw new IllegalStateException(
          message
              + " was sent asynchronously within a transaction, which is not supported: use"
              + " send, which defers the message until the commit");
    }
    try {
      validate(message);
    } catch (SendFailedException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (message.orderingKey() != null) {
      LastDecision.await();
    }
    return plain.sendAsync(message);
  }

  Received request(MessageDraft request, Duration timeout) {
    requireNoReactiveTransaction(request);
    if (inTransaction()) {
      throw new IllegalStateException(
          request
              + " waits for a reply within a transaction, but the request is not delivered until the"
              + " transaction commits: send it outside the transaction");
    }
    validate(request);
    LastDecision.await();
    return plain.request(request, timeout);
  }

  /**
   * Starts the work that other processes of this application may have left, in any mode: relays the
   * rows of {@code escrow_outbox}, and answers check-backs.
   */
  public void resume() {
    databasePaths().ifPresent(DatabasePaths::resume);
  }

  /**
   * Connects in advance, so that the first message need not wait. If that fails, the first message
   * tries again.
   */
  public void connect() {
    try {
      client().wire().prepare();
    } catch (IllegalArgumentException | IllegalStateException e) {
      log.debug("Could not connect in advance; the first message will try again", e);
    }
    databasePaths().ifPresent(DatabasePaths::connect);
  }

  /** Waits for the messages in flight and closes the connections. */
  @Override
  public void close() {
    databasePaths().ifPresent(DatabasePaths::close);
    client().close();
  }

  /**
   * Applies the same rules in every mode. A broker checks the attributes of a plain send itself.
   */
  private void validate(MessageDraft message) {
    try {
      MessageValidator.check(
          message.topic(),
          message.body().remaining(),
          settings.maxBodyBytes().orElse(Integer.MAX_VALUE));
      if (inTransaction()) {
        MessageValidator.checkTransactional(message.properties(), System.currentTimeMillis());
      }
    } catch (IllegalArgumentException e) {
      throw new SendFailedException(message + " cannot be sent: " + e.getMessage(), e);
    }
  }

  private static void requireNoReactiveTransaction(MessageDraft message) {
    if (ReactiveTransaction.isActive()) {
      throw new IllegalStateException(
          message
              + " was sent within a reactive transaction, which messages cannot join: send it"
              + " after the @Transactional method has completed, or use a JDBC transaction");
    }
  }

  /**
   * Whether Spring reports a transaction for the current thread. False in after-completion
   * callbacks, because the transaction has ended by then.
   */
  private static boolean inTransaction() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive();
  }
}
