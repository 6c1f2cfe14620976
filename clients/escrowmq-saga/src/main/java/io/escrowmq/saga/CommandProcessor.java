package io.escrowmq.saga;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Runs a saga command through the interceptors and the handler, and produces the reply to the
 * server. An exception becomes a failure reply, after which the server counts the attempt and
 * resends the command. Thread-safe.
 *
 * @param interceptors the first one is outermost
 */
record CommandProcessor(
    Handler handler, StepRetryPolicy retryPolicy, List<StepInterceptor> interceptors) {
  private static final Logger log = LoggerFactory.getLogger(EscrowSagas.class);

  /** Answers a command, or throws if the attempt has failed. */
  @FunctionalInterface
  interface Handler {
    StepReply answer(StepAttempt attempt) throws Exception;

    /** Returns the handler that refuses the step, if the failed attempt was the last. */
    default Optional<Handler> refusalAfter(JsonMembers command, Throwable failure) {
      return Optional.empty();
    }
  }

  /** Carries a failure after which the client delivers the command again. */
  private static final class PostponedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final Throwable failure;

    PostponedException(Throwable failure) {
      super(failure);
      this.failure = failure;
    }
  }

  /**
   * Processes a command, and returns false if the attempt has failed. Throws without a reply if the
   * call was aborted, or the command is postponed.
   */
  boolean process(Received message, JsonMembers command, Consumer<StepReply> replies) {
    StepInterceptor.Command call = commandOf(message, command);
    StepAttempt attempt = new StepAttempt(command, Wire.broker(message).orElse(""));
    StepReply reply;
    try (MDC.MDCCloseable saga = MDC.putCloseable("saga", call.saga());
        MDC.MDCCloseable key = MDC.putCloseable("sagaKey", call.key());
        MDC.MDCCloseable step = MDC.putCloseable("sagaStep", call.step())) {
      reply = intercepted(call, attempt);
    }
    // Clear the interrupt flag. Otherwise sending the reply would fail, and the server would not
    // count the attempt.
    boolean unused = Thread.interrupted();
    replies.accept(reply);
    return !reply.isFailure();
  }

  /**
   * Like {@link #process}, for a call that has failed without a reply. After a timeout, the call
   * may still be running on another thread.
   */
  boolean processFailure(
      Received message, JsonMembers command, Throwable thrown, Consumer<StepReply> replies) {
    Throwable failure = thrown instanceof PostponedException it ? it.failure : thrown;
    replies.accept(failureReply(commandOf(message, command), command, failure));
    return handler
        .refusalAfter(command, failure)
        .map(it ->
            new CommandProcessor(it, retryPolicy, interceptors).process(message, command, replies))
        .orElse(false);
  }

  private static StepInterceptor.Command commandOf(Received message, JsonMembers command) {
    return new StepInterceptor.Command(
        message,
        command.text("saga"),
        command.text("key"),
        command.text("step"),
        command.text("action"));
  }

  /**
   * Runs the interceptors and the handler, and returns the reply. Once the handler has run, an
   * exception from an interceptor no longer changes the reply.
   */
  private StepReply intercepted(StepInterceptor.Command call, StepAttempt attempt) {
    AtomicReference<StepReply> reply = new AtomicReference<>();
    try {
      proceed(0, call, attempt, reply);
    } catch (Exception | Error e) { // any exception from the application
      if (reply.get() == null) {
        return failed(call, attempt, e);
      }
      if (!reply.get().isFailure()) {
        log.warn("An interceptor failed after step {} was processed", call.step(), e);
      }
    }
    return reply.get();
  }

  private StepInterceptor.Result proceed(
      int next, StepInterceptor.Command call, StepAttempt attempt, AtomicReference<StepReply> reply)
      throws Exception {
    if (next < interceptors.size()) {
      interceptors.get(next).intercept(call, () -> proceed(next + 1, call, attempt, reply));
    } else {
      try {
        reply.set(handler.answer(attempt));
      } catch (Exception | Error e) { // logged here, where the interceptors' MDC is still set
        reply.set(failed(call, attempt, e));
        throw e;
      }
    }
    StepReply result = reply.get();
    if (result == null) {
      throw new IllegalStateException(
          "an interceptor did not call step " + call.step() + ": a saga command cannot be skipped");
    }
    return result.result();
  }

  private StepReply failed(StepInterceptor.Command call, StepAttempt attempt, Throwable failure) {
    attempt.requireNotAborted();
    if (retryPolicy.postpones(failure)) {
      throw failure instanceof RuntimeException same ? same : new PostponedException(failure);
    }
    return failureReply(call, attempt.command(), failure);
  }

  private StepReply failureReply(
      StepInterceptor.Command call, JsonMembers command, Throwable failure) {
    log.warn(
        "Step {} of saga {} with the key {} failed to {}; the server will retry",
        call.step(),
        call.saga(),
        call.key(),
        call.action().replace("compose", "get its command from the saga's function"),
        failure);
    return retryPolicy.failureReply(command, failure);
  }
}
