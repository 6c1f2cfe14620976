package io.escrowmq.spring.internal.listening;

import io.escrowmq.inbox.ReusedKeyException;
import io.escrowmq.inbox.checkpoint.DerivedIds;
import io.escrowmq.light.Received;
import io.escrowmq.light.RetryAfter;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.receiver.internal.GroupSession;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.NextStep;
import io.escrowmq.spring.ReceiveError;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.internal.client.ListenerRetryPolicy;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.escrowmq.spring.internal.transactions.PartialCommitException;
import io.escrowmq.spring.internal.transactions.PoolConsumer;
import io.escrowmq.tables.internal.ConflictingOutcomeException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Invokes a listener method, and decides the next step for messages on which the method fails.
 * Thread-safe.
 */
final class ListenerInvoker {

  private static final Logger log = LoggerFactory.getLogger(ListenerInvoker.class);
  private static final Duration OUTAGE_PAUSE = Duration.ofSeconds(5);

  private final ListenerConfig listenerConfig;
  private final ListenerMethod method;
  private final TransactionalCall transactionalCall;
  private final Collaborators collaborators;
  private final @Nullable TransactionSharing sharing;
  private final PoolConsumer poolConsumer;

  /** By message id, because the inbox would skip a retry, or the repetition of a batch. */
  private final Map<String, PartialCommitException> partialCommits = new ConcurrentHashMap<>();

  /** Calls the method, and returns its result once its transaction, if any, has committed. */
  @FunctionalInterface
  interface TransactionalCall {
    @Nullable Object with(List<IncomingMessage> messages, ListenerAttempt attempt) throws Exception;
  }

  /**
   * The components around a listener.
   *
   * @param observations record each delivery
   * @param converter converts replies
   * @param interceptors wrap each call, the first one outermost
   * @param errors decides the next step for messages on which the method fails
   */
  record Collaborators(
      MessageObservations observations,
      Supplier<PayloadConverter> converter,
      List<ReceiveInterceptor> interceptors,
      ReceiveErrorHandler errors) {}

  ListenerInvoker(
      ListenerConfig listenerConfig,
      ListenerMethod method,
      TransactionalCall transactionalCall,
      Collaborators collaborators) {
    this.listenerConfig = listenerConfig;
    this.method = method;
    this.transactionalCall = transactionalCall;
    this.collaborators = collaborators;
    this.poolConsumer =
        new PoolConsumer(
            "the group " + listenerConfig.group(),
            listenerConfig.deliveryMode().concurrency(),
            false);
    this.sharing =
        listenerConfig.deliveryMode().shareTransaction()
            ? new TransactionSharing(listenerConfig, collaborators.interceptors(), System::nanoTime)
            : null;
  }

  ListenerConfig listenerConfig() {
    return listenerConfig;
  }

  ListenerMethod method() {
    return method;
  }

  /**
   * Processes messages, and throws if the application fails.
   *
   * @param session null without checkpoints
   */
  void call(List<Received> received, @Nullable GroupSession session) throws Exception {
    try {
      poolConsumer.call(() -> {
        if (session != null && session.sendsFromBatch()) {
          for (Received message : received) {
            callTogether(List.of(message), session);
          }
        } else {
          callTogether(received, session);
        }
        return received;
      });
    } finally {
      listenerConfig.limits().resetTimeout();
    }
  }

  private void callTogether(List<Received> received, @Nullable GroupSession session)
      throws Exception {
    IncomingMessage[] incoming = new IncomingMessage[received.size()];
    Arrays.setAll(incoming, index -> new ReceivedMessage(received.get(index)));
    List<IncomingMessage> messages = List.of(incoming);
    if (sharing != null && messages.size() > 1) {
      try {
        sharing.process(messages, shared -> processShared(sharing, shared, session));
      } catch (Exception e) { // any exception of the application
        if (CauseChain.find(e, RetryAfter.class).isPresent()) {
          // As a cause, it would delay all of the messages, and not only the one that asks for it.
          throw new IllegalStateException("a call that shares its transaction has thrown " + e);
        }
        throw e;
      }
      return;
    }
    ListenerAttempt attempt = new ListenerAttempt(null, session);
    RunningCall.current().ifPresent(it -> it.attach(attempt));
    try {
      process(messages, attempt);
    } catch (Exception | Error e) { // any exception of the application
      if (received.size() > 1) {
        throw e; // the client logs the failure, and repeats the messages one by one
      }
      throw new ListenerAttempt.Failure(attempt, e);
    }
  }

  /**
   * Throws only if the transaction has not committed. The repetition that follows an exception
   * would hide a failure after the commit from the error handler.
   */
  private void processShared(
      TransactionSharing sharing, List<IncomingMessage> messages, @Nullable GroupSession session)
      throws Exception {
    MessageObservations observations = collaborators.observations();
    try (SharedCalls calls =
        new SharedCalls(sharing, it -> observations.startReceiving(it, listenerConfig.group()))) {
      boolean request = ReceivedMessage.of(messages.get(0)).received().isRequest();
      boolean plain = messages.size() == 1 && (request || !sharing.isUnverified());
      ListenerAttempt attempt = new ListenerAttempt(plain ? null : calls, session);
      try {
        if (plain) {
          process(messages, attempt);
        } else {
          invokeChain(messages, attempt, 0);
        }
      } catch (Exception | Error e) { // any exception of the application
        calls.onFailure(e);
        if (!attempt.isCommitted()) {
          throw e;
        }
        for (IncomingMessage message : messages) {
          // The verdict is not needed, because the inbox would skip a retry.
          attempt.withLogContext(
              () -> verdict(ReceivedMessage.of(message).received(), e, true, false));
        }
      }
    }
  }

  private void process(List<IncomingMessage> messages, ListenerAttempt attempt) throws Exception {
    IncomingMessage first = messages.get(0);
    Object answer =
        collaborators
            .observations()
            .receiving(first, listenerConfig.group(), () -> invokeChain(messages, attempt, 0));
    if (answer != null
        && messages.size() == 1
        && ReceivedMessage.of(first).received().isRequest()) {
      ListenerReplies.reply(
          ReceivedMessage.of(first).received(), answer, collaborators.converter().get(), method);
    }
  }

  private @Nullable Object invokeChain(
      List<IncomingMessage> messages, ListenerAttempt attempt, int next) throws Exception {
    if (next == collaborators.interceptors().size()) {
      return attempt.run(() -> callInTransaction(messages, attempt));
    }
    ReceiveInterceptor interceptor = collaborators.interceptors().get(next);
    return attempt.run(() ->
        interceptor.intercept(
            listenerConfig.declaredGroup(),
            messages,
            () -> invokeChain(messages, attempt, next + 1)));
  }

  private @Nullable Object callInTransaction(
      List<IncomingMessage> messages, ListenerAttempt attempt) throws Exception {
    for (IncomingMessage message : messages) {
      PartialCommitException earlier = partialCommits.get(message.id());
      if (earlier != null) {
        throw earlier;
      }
    }
    try {
      return transactionalCall.with(messages, attempt);
    } catch (PartialCommitException e) {
      e.messageIds().forEach(id -> partialCommits.put(id, e));
      throw e;
    }
  }

  /** Returns the verdict for a message on which {@link #call} has failed. */
  Verdict onFailure(Received message, Throwable thrown) {

    if (thrown instanceof ListenerAttempt.Failure failure) {
      ListenerAttempt attempt = failure.attempt;
      Throwable cause = failure.thrown;
      return attempt.withLogContext(
          () -> verdict(message, cause, attempt.isCommitted(), attempt.isOutage()).causedBy(cause));
    }
    if (thrown instanceof CallAbortedException timeout
        && timeout.attachment() instanceof ListenerAttempt attempt) {
      // Only another delivery can tell whether a commit in progress has succeeded.
      return verdict(message, thrown, attempt.isCommitted(), attempt.hasReachedCommit());
    }
    return verdict(message, thrown, false, false);
  }

  /**
   * Decides and logs the next step.
   *
   * @param committed whether the listener's transaction has committed despite the failure. The
   *     message must then neither become a dead letter nor be reported as failed to a requester,
   *     because the application would compensate or repeat an effect that has happened
   * @param outage whether the database failed before the method was called, or has not ended the
   *     commit in time. The last attempt is then repeated
   */
  private Verdict verdict(Received message, Throwable thrown, boolean committed, boolean outage) {
    Exception failure = thrown instanceof Exception known ? known : new ExecutionException(thrown);
    ListenerRetryPolicy listenerRetryPolicy = listenerConfig.listenerRetryPolicy();
    int attempt = listenerRetryPolicy.number(message);
    boolean last = !outage && attempt >= listenerRetryPolicy.maxAttempts();
    NextStep usual = committed ? NextStep.DONE : stepAfterRollback(message, last, outage, failure);
    NextStep chosen = askErrorHandler(message, attempt, failure, usual);
    NextStep wanted = chosen == NextStep.RETRY && last ? NextStep.DEAD_LETTER : chosen;
    boolean done =
        committed
            ? wanted == NextStep.DEAD_LETTER
            : ListenerReplies.notifyRequester(message, failure);
    NextStep step = done ? NextStep.DONE : wanted;
    logFailure(message, failure, committed, step);
    if (step != NextStep.RETRY) {
      partialCommits.remove(message.id());
    }
    return switch (step) {
      case DONE -> Verdict.done();
      case DEAD_LETTER -> Verdict.deadLetter().keyWaits(keyWaits(failure, last));
      case RETRY -> retryAfter(attempt);
    };
  }

  private void logFailure(Received message, Exception failure, boolean committed, NextStep step) {
    ListenerRetryPolicy policy = listenerConfig.listenerRetryPolicy();
    log.warn(
        "{} failed {} message {} of topic {}{}, attempt {}: {}",
        method,
        committed ? "after the commit of" : "on",
        message.id(),
        message.topic(),
        message.keys().isEmpty() ? "" : " with the keys " + String.join(" ", message.keys()),
        policy.describe(policy.number(message)),
        listenerConfig.deliveryMode().broadcast() ? "NOT DELIVERED AGAIN" : step,
        failure);
  }

  private Verdict retryAfter(int attempt) {
    ListenerRetryPolicy policy = listenerConfig.listenerRetryPolicy();
    return attempt >= policy.maxAttempts()
        ? Verdict.postpone(OUTAGE_PAUSE)
        : policy.backOffAfter(attempt).map(Verdict::retryAfter).orElseGet(Verdict::retry);
  }

  /** Returns whether the later messages of a dead letter's ordering key wait for it. */
  private boolean keyWaits(Exception failure, boolean lastAttempt) {
    return ListenerAttempt.isPartialCommit(failure)
        || switch (listenerConfig.deliveryMode().blocking()) {
          case ALWAYS -> true;
          case AFTER_LAST_ATTEMPT ->
              lastAttempt && !listenerConfig.listenerRetryPolicy().givesUpOn(failure);
          case ONLY_PARTIAL_COMMITS -> false;
        };
  }

  private NextStep askErrorHandler(
      Received message, int attempt, Exception failure, NextStep defaultStep) {
    if (listenerConfig.deliveryMode().broadcast()) {
      return NextStep.DONE;
    }
    try {
      NextStep wanted =
          poolConsumer.call(() ->
              collaborators
                  .errors()
                  .handle(
                      new ReceiveError(
                          listenerConfig.declaredGroup(),
                          new ReceivedMessage(message),
                          attempt,
                          failure,
                          defaultStep)));
      return Objects.requireNonNull(wanted, "the error handler returned null");
    } catch (Exception | LinkageError e) {
      log.error("The error handler of {} failed; the default handling applies", method, e);
      return defaultStep;
    } finally {
      // Clear the interrupt flag, which the error handler may have set. The flag would abort the
      // failure notice to a requester.
      Thread.interrupted();
    }
  }

  private NextStep stepAfterRollback(
      Received message, boolean last, boolean outage, Exception failure) {
    // A replayed sender has changed the content. Retries would only block the ordering key.
    boolean changedInReplay =
        failure instanceof ReusedKeyException && DerivedIds.isDerived(message.id());
    boolean dead =
        last
            || changedInReplay
            || failure instanceof ConflictingOutcomeException
            || ListenerAttempt.isPartialCommit(failure)
            || listenerConfig.listenerRetryPolicy().givesUpOn(failure);
    return dead && !outage ? NextStep.DEAD_LETTER : NextStep.RETRY;
  }
}
