package io.escrowmq.saga;

import io.escrowmq.inbox.checkpoint.CheckpointPendingException;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import java.util.List;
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
    Handler handler,
    StepRetryPolicy retryPolicy,
    List<StepInterceptor> interceptors,
    StepAttempt.Timer timer) {
  private static final Logger log = LoggerFactory.getLogger(EscrowSagas.class);

  /** Answers a command, or throws if the attempt has failed. */
  @FunctionalInterface
  interface Handler {
    StepReply answer(StepAttempt attempt) throws Exception;
  }

  /**
   * Processes a command, and returns false if the attempt has failed.
   *
   * @param replies receives the reply; if the attempt times out, first receives a failure reply as
   *     soon as the timeout expires
   */
  boolean process(Received message, JsonMembers command, Consumer<StepReply> replies) {
    StepInterceptor.Command call =
        new StepInterceptor.Command(
            message,
            command.text("saga"),
            command.text("key"),
            command.text("step"),
            command.text("action"));
    StepAttempt attempt =
        new StepAttempt(
            command,
            Wire.broker(message).orElse(""),
            timer,
            timeout -> replies.accept(failed(call, command, timeout)));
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
   * Runs the interceptors and the handler, and returns the reply. Once the handler has run, an
   * exception from an interceptor no longer changes the reply.
   */
  private StepReply intercepted(StepInterceptor.Command call, StepAttempt attempt) {
    AtomicReference<StepReply> reply = new AtomicReference<>();
    try {
      proceed(0, call, attempt, reply);
    } catch (Exception | Error e) { // any exception from the application
      if (reply.get() == null) {
        return failed(call, attempt.command(), e);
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
        reply.set(failed(call, attempt.command(), attempt.causeOf(e)));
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

  private StepReply failed(StepInterceptor.Command call, JsonMembers command, Throwable failure) {
    if (failure instanceof CheckpointPendingException pending) {
      throw pending; // without a reply, the server counts no attempt
    }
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
