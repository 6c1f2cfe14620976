package io.escrowmq.spring.internal.sending;

import io.escrowmq.light.Received;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.MessageValidator;
import io.escrowmq.spring.Implementation;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.OutboxSettings.WithoutTransaction;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.checkpoints.CheckpointedTransaction;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.transactions.CurrentTransaction;
import io.escrowmq.spring.internal.transactions.CurrentTransaction.Phase;
import io.escrowmq.spring.internal.transactions.MethodReturnCallback;
import io.escrowmq.spring.internal.transactions.OwnTransaction;
import io.escrowmq.spring.internal.transactions.ReactiveTransaction;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Decides whether a message joins a transaction, gets a row of its own, or goes directly to a
 * broker. Thread-safe.
 */
public final class MessageSender implements Implementation.Sender {
  private static final Logger log = LoggerFactory.getLogger(Outbox.class);

  private final PlainSender plain;
  private final CommitPath path;
  private final AfterCommitPath afterCommit;
  private final OutboxSettings settings;

  public MessageSender(PlainSender plain, CommitPath path, OutboxSettings settings) {
    this.plain = plain;
    this.path = path;
    this.afterCommit = new AfterCommitPath(plain);
    this.settings = settings;
  }

  @Override
  public Optional<Implementation.Tables> tables() {
    return path instanceof DatabasePaths paths ? Optional.of(paths) : Optional.empty();
  }

  @Override
  public SendReceipt send(MessageDraft draft, boolean forReceipt) {
    MessageDraft message = withDerivedId(draft);
    Phase phase = permittedPhase(message);
    validate(message);
    if (phase == Phase.OPEN) {
      if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
        throw new IllegalStateException(
            message
                + " was sent within a read-only transaction, which messages cannot join: remove"
                + " readOnly, or send outside the transaction");
      }
      return join(TransactionMessages.isCompleted(path) ? afterCommit : path, message, forReceipt);
    }
    return commitRow(message, phase, forReceipt)
        .orElseGet(() ->
            switch (phase) {
              case AFTER_COMMIT -> join(afterCommit, message, forReceipt);
              case REJOINED -> sendOnReturn(message);
              case NONE, OPEN, AFTER_COMPLETION -> plain.send(message);
            });
  }

  private static MessageDraft withDerivedId(MessageDraft message) {
    return CheckpointedTransaction.nextMessageId(message.topic())
        .map(message::withId)
        .orElse(message);
  }

  private SendReceipt sendOnReturn(MessageDraft message) {
    String id = message.idOrNew();
    MethodReturnCallback.register(() -> plain.send(message.withId(id)));
    return new SendReceipt(id, Optional.empty());
  }

  @Override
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
      // A future can report a failure even in an after-commit callback.
      return commitRow(message, phase == Phase.NONE ? phase : Phase.AFTER_COMPLETION, forReceipt)
          .map(CompletableFuture::completedFuture)
          .orElseGet(() -> plain.sendAsync(message));
    } catch (SendFailedException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public Received request(MessageDraft request, Duration timeout) {
    return plain.request(awaitable(request), timeout);
  }

  @Override
  public SendReceipt sendAwaited(MessageDraft message) {
    return plain.send(awaitable(message));
  }

  private MessageDraft awaitable(MessageDraft request) {
    requireNoReactiveTransaction(request);
    if (path.phase() == Phase.OPEN) {
      throw new IllegalStateException(
          request
              + " waits for a reply within a transaction, but the request is not delivered until the"
              + " transaction commits: send it outside the transaction");
    }
    validate(request);
    return request;
  }

  private Phase permittedPhase(MessageDraft message) {
    requireNoReactiveTransaction(message);
    Phase phase = path.phase();
    if (phase == Phase.NONE && settings.withoutTransaction() == WithoutTransaction.REFUSE) {
      throw new IllegalStateException(
          message
              + " was sent without a transaction, which escrowmq.client.send.without-transaction"
              + " refuses: call send in a @Transactional method, on that method's thread");
    }
    if (phase == Phase.REJOINED) {
      CurrentTransaction.clearOutdatedRollbackMarks();
    }
    return phase;
  }

  private SendReceipt join(CommitPath target, MessageDraft message, boolean forReceipt) {
    TransactionMessages messages = TransactionMessages.of(target);

    // Only the modes that store properties in a table refuse U+0000.
    check(
        message,
        () ->
            MessageValidator.checkTransactional(
                message.properties().replace('\0', ' '), ClientClock.SYSTEM.nowMs()));
    return new SendReceipt(messages.add(message, forReceipt), Optional.empty());
  }

  /** Whether a send needs a row in a transaction of its own. A row has no offset for a receipt. */
  private boolean needsOwnRow(Phase phase, boolean forReceipt) {
    boolean outbox = settings.transactions() == TransactionMode.OUTBOX && tables().isPresent();
    return switch (phase) {
      case OPEN -> false;
      case NONE -> settings.withoutTransaction() == WithoutTransaction.OUTBOX && !forReceipt;
      case AFTER_COMMIT, REJOINED -> outbox;
      case AFTER_COMPLETION -> outbox && !forReceipt;
    };
  }

  /** Commits the row of a message; empty if the message must go directly to a broker. */
  private Optional<SendReceipt> commitRow(MessageDraft message, Phase phase, boolean forReceipt) {
    if (!needsOwnRow(phase, forReceipt)) {
      return Optional.empty();
    }
    String id = message.idOrNew();
    try {
      CommitPath.Participant row = path.join();
      id = row.addForId(message.withId(id));
      if (path.phase() == Phase.REJOINED) {
        MethodReturnCallback.register(() -> row.complete(true));
      } else {
        row.complete(true);
      }
    } catch (SendFailedException | IllegalStateException e) {
      if (phase != Phase.NONE && !(e.getCause() instanceof OwnTransaction.InDoubtException)) {
        // The callback's transaction cannot roll back any more, so a refusal would lose the
        // message.
        log.warn("{} is sent directly, and may overtake others: {}", message, e.getMessage());
        return Optional.empty();
      }
      if (phase != Phase.AFTER_COMMIT) {
        throw e;
      }
      log.error("{} may be lost, although its transaction has committed", message, e);
    }
    return Optional.of(new SendReceipt(id, Optional.empty()));
  }

  /**
   * Applies the same rules in every mode. A broker checks the attributes of a plain send itself.
   */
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
