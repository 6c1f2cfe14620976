package io.escrowmq.spring.internal.listening;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.transactions.PartialCommitException;
import io.escrowmq.tables.SqlErrors;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.MDC;
import org.springframework.core.Ordered;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Records, for the failure handler, whether a listener call has committed and which MDC the call
 * failed with. Confined to the listener's thread, except that a JTA manager may report the commit
 * from another thread, and that another thread handles a timeout.
 */
final class ListenerAttempt implements TransactionSynchronization {

  private final @Nullable SharedCalls sharedCalls;
  private final @Nullable GroupSession session;
  private volatile boolean committed;
  private boolean called;
  private volatile boolean committing;
  private boolean outage;
  private @Nullable Map<String, String> logContext;

  /** Carries a failure and its attempt through the client to the failure handler. */
  static final class Failure extends Exception {

    private static final long serialVersionUID = 1L;

    final transient ListenerAttempt attempt;

    final Throwable thrown;

    /** The client repeats a message for some causes, which is wrong once something is committed. */
    Failure(ListenerAttempt attempt, Throwable thrown) {
      super(thrown.toString(), attempt.isCommitted() || isPartialCommit(thrown) ? null : thrown);
      this.thrown = thrown;
      this.attempt = attempt;
    }
  }

  /**
   * Creates an attempt.
   *
   * @param sharedCalls null if the method is called once, with one message or a batch
   * @param session null without checkpoints
   */
  ListenerAttempt(@Nullable SharedCalls sharedCalls, @Nullable GroupSession session) {
    this.sharedCalls = sharedCalls;
    this.session = session;
  }

  static boolean isPartialCommit(Throwable failure) {
    return CauseChain.of(failure).anyMatch(PartialCommitException.class::isInstance);
  }

  @Nullable GroupSession session() {
    return session;
  }

  /** Calls the method within its transaction. Calls that share a transaction have no result. */
  @Nullable Object call(ListenerMethod method, List<IncomingMessage> messages) throws Exception {
    called = true;
    RunningCall.current().ifPresent(RunningCall::requireAttempt);
    if (sharedCalls == null) {
      return method.call(messages);
    }
    sharedCalls.callEach(method, messages);
    return null;
  }

  /** Forgets a transaction that was rolled back, because the attempt runs another one. */
  void reset() {
    called = false;
    committing = false;
    outage = false;
  }

  void verifySharing(Connection connection) throws SQLException {
    if (sharedCalls != null) {
      sharedCalls.verify(connection);
    }
  }

  void onTransactionFailure(Exception failure) {
    outage = !called && SqlErrors.isOutage(failure);
  }

  /** Returns whether the database failed before the method was called. */
  boolean isOutage() {
    return outage;
  }

  /** Returns whether the method has returned, and only the commit has remained. */
  boolean hasReachedCommit() {
    return committing;
  }

  /** Called in the transaction, when only the commit remains. */
  void watchCommit() {
    committing = true;
    if (TransactionSynchronizationManager.isSynchronizationActive()) {
      TransactionSynchronizationManager.registerSynchronization(this);
    }
  }

  /**
   * Returns whether a commit was attempted but is not known to have succeeded. If the transaction
   * is still open, it belongs to an interceptor, and no commit was attempted.
   */
  boolean isInDoubt() {
    return committing
        && !committed
        && !TransactionSynchronizationManager.isActualTransactionActive();
  }

  /** Learns of the commit before the application's callbacks, which may time out. */
  @Override
  public int getOrder() {
    return Ordered.HIGHEST_PRECEDENCE;
  }

  @Override
  public void afterCommit() {
    markCommitted();
  }

  /** Unlike {@code afterCommit}, this callback runs even if another callback throws. */
  @Override
  public void afterCompletion(int status) {
    if (status == STATUS_COMMITTED) {
      markCommitted();
    }
  }

  /** Records that the database has the method's effects and the inbox row. */
  void markCommitted() {
    committed = true;
  }

  boolean isCommitted() {
    return committed;
  }

  /**
   * Runs an interceptor or the listener method. On failure, saves the MDC for the failure's log
   * line, unless an inner interceptor or the method has already saved one.
   */
  @Nullable Object run(Callable<@Nullable Object> part) throws Exception {
    try {
      return part.call();
    } catch (Exception | Error e) { // any exception of the application
      if (logContext == null) {
        logContext = MDC.getCopyOfContextMap();
      }
      throw e;
    }
  }

  /**
   * Runs an action with the MDC that was saved at the failure. By this time, the tracer and the
   * interceptors have reset the thread's MDC.
   */
  <T> T withLogContext(Supplier<T> action) {
    if (logContext == null) {
      return action.get();
    }
    Map<String, String> outer = MDC.getCopyOfContextMap();
    MDC.setContextMap(logContext);
    try {
      return action.get();
    } finally {
      MDC.setContextMap(outer == null ? Map.of() : outer);
    }
  }
}
