package io.escrowmq.spring;

import io.escrowmq.light.Received;
import java.time.Duration;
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

  Outbox(PlainSender plain, CommitPath path) {
    this.plain = plain;
    this.path = path;
  }

  /** Returns the name that identifies the application. */
  String group() {
    return client().group();
  }

  SharedClient client() {
    return plain.client();
  }

  void send(MessageDraft message) {
    requireNoReactiveTransaction(message);
    if (inTransaction()) {
      current(message).add(message);
    } else {
      plain.send(message);
    }
  }

  SendReceipt sendForReceipt(MessageDraft message) {
    requireNoReactiveTransaction(message);
    return inTransaction()
        ? new SendReceipt(current(message).addWithId(message), Optional.empty())
        : plain.send(message);
  }

  /**
   * Returns the current transaction's message buffer, and creates it on first use. {@code message}
   * only appears in the error for a read-only transaction.
   */
  private TransactionMessages current(MessageDraft message) {
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalStateException(
          message
              + " was sent within a read-only transaction, which messages cannot join: remove"
              + " readOnly, or send outside the transaction");
    }
    TransactionMessages messages =
        (TransactionMessages) TransactionSynchronizationManager.getResource(this);
    if (messages == null) {
      messages = TransactionMessages.begin(this, plain, path);
    }
    return messages;
  }

  CompletableFuture<SendReceipt> sendAsync(MessageDraft message) {
    requireNoReactiveTransaction(message);
    if (inTransaction()) {
      throw new IllegalStateException(
          message
              + " was sent asynchronously within a transaction, which is not supported: use"
              + " send, which defers the message until the commit");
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
    return plain.request(request, timeout);
  }

  /**
   * Starts answering check-backs for transactions that an earlier process of this application left
   * undecided.
   */
  public void resume() {
    path.resume();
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
    path.connect();
  }

  /** Waits for the messages in flight and closes the connections. */
  @Override
  public void close() {
    client().close();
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
   * Whether a message can join the current thread's transaction. False in after-completion
   * callbacks, because the transaction has ended by then.
   */
  private static boolean inTransaction() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive();
  }
}
