package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.IncomingMessage;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Confines the failure of an {@code afterCommit} callback in a shared transaction to the message
 * whose call has registered the callback. Spring would skip all later callbacks, and the inbox
 * would prevent their messages from running again. Confined to the transaction's thread.
 */
final class CallbackIsolator implements TransactionSynchronization {

  private static final Logger log = LoggerFactory.getLogger(CallbackIsolator.class);

  private final IdentityHashMap<TransactionSynchronization, IncomingMessage> owners =
      new IdentityHashMap<>();
  private final Map<IncomingMessage, Throwable> failures = new LinkedHashMap<>();

  /** Whether a callback belongs to the application or another library. */
  static boolean isForeign(TransactionSynchronization callback) {
    return !callback.getClass().getName().startsWith("io.escrowmq.spring.internal.");
  }

  /** Assigns the new callbacks of the current transaction to a message. */
  void afterCall(IncomingMessage message) {
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      for (TransactionSynchronization callback :
          TransactionSynchronizationManager.getSynchronizations()) {
        if (isForeign(callback)) {
          if (owners.isEmpty()) {
            TransactionSynchronizationManager.registerSynchronization(this);
          }
          owners.putIfAbsent(callback, message);
        }
      }
    }
  }

  Map<IncomingMessage, Throwable> failures() {
    return failures;
  }

  /** Wraps the callbacks as late as possible, because libraries look for their own by class. */
  @Override
  public void beforeCompletion() {
    List<TransactionSynchronization> all = TransactionSynchronizationManager.getSynchronizations();
    TransactionSynchronizationManager.clearSynchronization();
    TransactionSynchronizationManager.initSynchronization();
    for (TransactionSynchronization callback : all) {
      TransactionSynchronizationManager.registerSynchronization(
          isForeign(callback) ? new Isolated(callback) : callback);
    }
  }

  /** Forwards the calls that can follow {@code beforeCompletion}. */
  private final class Isolated implements TransactionSynchronization {
    private final TransactionSynchronization callback;

    private Isolated(TransactionSynchronization callback) {
      this.callback = callback;
    }

    @Override
    public int getOrder() {
      return callback.getOrder();
    }

    @Override
    public void suspend() {
      callback.suspend();
    }

    @Override
    public void resume() {
      callback.resume();
    }

    @Override
    public void afterCommit() {
      IncomingMessage owner = owners.get(callback);
      try {
        callback.afterCommit();
      } catch (Exception | Error e) { // any exception of the application
        if (owner == null || failures.putIfAbsent(owner, e) != null) {
          log.warn("An afterCommit callback of a shared transaction failed", e);
        }
      }
    }

    @Override
    public void afterCompletion(int status) {
      callback.afterCompletion(status);
    }
  }
}
