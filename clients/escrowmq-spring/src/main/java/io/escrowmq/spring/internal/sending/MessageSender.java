package io.escrowmq.spring.internal.sending;

import io.escrowmq.light.Received;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.receiver.internal.ReplayableTransaction;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.CurrentTransaction.Phase;
import io.escrowmq.spring.internal.transactions.DatabaseAccess;
import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides whether a message joins a transaction, gets a row of its own, or goes directly to a
 * broker. Thread-safe.
 */
public final class MessageSender {
  private final PlainSender plain;
  private final CommitPath path;
  private final Optional<DatabaseAccess> database;
  private final OutboxSettings settings;

  public MessageSender(
      PlainSender plain,
      CommitPath path,
      Optional<DatabaseAccess> database,
      OutboxSettings settings) {
    this.plain = plain;
    this.path = path;
    this.database = database;
    this.settings = settings;
  }

  /** Sends a message. The receipt of a row has an id only if a receipt is asked for. */
  public SendReceipt send(MessageDraft draft, boolean forReceipt) {
    MessageDraft message = withDerivedId(draft);
    Phase phase = permittedPhase(message);
    validate(message);
    if (phase != Phase.OPEN) {
      return needsOwnRow(phase, forReceipt) ? commitRow(message) : plain.send(message);
    }
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException(
          message
              + " was sent within a read-only transaction, which messages cannot join: remove"
              + " readOnly, or send outside the transaction");
    }
    validateAttributes(message);
    String id = forReceipt ? message.idOrNew() : "";
    TransactionMessages.add(path, forReceipt ? message.withId(id) : message, refusesAfterCommit());
    return new SendReceipt(id, Optional.empty());
  }

  private static MessageDraft withDerivedId(MessageDraft message) {
    return ReplayableTransaction.nextMessageId(message.topic())
        .map(message::withId)
        .orElse(message);
  }

  public CompletableFuture<SendReceipt> sendAsync(MessageDraft draft, boolean forReceipt) {
    MessageDraft message = withDerivedId(draft);
    Phase phase = permittedPhase(message);
    if (phase == Phase.OPEN) {
      throw new IllegalStateException(
          message
              + " was sent asynchronously within a transaction, which is not supported: use"
              + " send, which defers the message until the commit");
    }
    try {
      validate(message);
      return needsOwnRow(phase, forReceipt)
          ? CompletableFuture.completedFuture(commitRow(message))
          : plain.sendAsync(message);
    } catch (SendFailedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  public Received request(MessageDraft request, Duration timeout) {
    return plain.request(awaitable(request), timeout);
  }

  /** Sends a message for whose effect the caller then waits. */
  public SendReceipt sendAwaited(MessageDraft message) {
    return plain.send(awaitable(message));
  }

  private MessageDraft awaitable(MessageDraft request) {
    requireNoReactiveTransaction(request);
    validate(request);
    return request;
  }

  private Phase phase() {
    return database.map(DatabaseAccess::phase).orElseGet(() -> CurrentTransaction.phase(null));
  }

  /** Returns false if the application has accepted that a crash after a commit loses a message. */
  public boolean refusesAfterCommit() {
    return settings.withoutTransaction() == WithoutTransaction.REFUSE
        && settings.transactions() != TransactionMode.AFTER_COMMIT;
  }

  private Phase permittedPhase(MessageDraft message) {
    requireNoReactiveTransaction(message);
    Phase phase = phase();
    if (phase == Phase.NONE && settings.withoutTransaction() == WithoutTransaction.REFUSE) {
      throw new IllegalStateException(
          message
              + " was sent without a transaction, which escrowmq.client.send.without-transaction"
              + " refuses: call send in a @Transactional method, on that method's thread");
    }
    if (phase == Phase.AFTER_COMMIT && refusesAfterCommit()) {
      throw new IllegalStateException(
          message
              + " was sent after the commit of its transaction, where a crash would lose it: send"
              + " in the transaction, or in a callback or event listener before its commit");
    }
    return phase;
  }

  /** Whether a send outside a transaction commits a row. A row has no offset for a receipt. */
  private boolean needsOwnRow(Phase phase, boolean forReceipt) {
    return writesRows()
        && !forReceipt
        && (phase != Phase.NONE || settings.withoutTransaction() == WithoutTransaction.OUTBOX);
  }

  /** Returns whether a send in a transaction writes a row of the outbox, and needs no broker. */
  public boolean writesRows() {
    return settings.transactions() == TransactionMode.OUTBOX && database.isPresent();
  }

  /** Like {@link #writesRows}, for a transaction of the given database. */
  public boolean writesRowsIn(DatabaseAccess other) {
    return writesRows()
        && DatabaseAccess.target(database.orElseThrow().source())
            .equals(DatabaseAccess.target(other.source()));
  }

  private SendReceipt commitRow(MessageDraft message) {
    validateAttributes(message);
    String id = message.idOrNew();
    CommitPath.Participant row = path.join();
    row.add(message.withId(id));
    row.complete(true);
    return new SendReceipt(id, Optional.empty());
  }

  /** A broker checks the attributes of a plain send itself. Only a table refuses U+0000. */
  private void validateAttributes(MessageDraft message) {
    check(
        message,
        () ->
            MessageValidator.checkTransactional(
                writesRows() ? message.properties() : message.properties().replace('\0', ' '),
                ClientClock.SYSTEM.nowMs()));
  }

  private void validate(MessageDraft message) {
    check(message, () -> MessageValidator.check(message.topic(), message.body().remaining()));
  }

  private static void check(MessageDraft message, Runnable rules) {
    try {
      rules.run();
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
}
