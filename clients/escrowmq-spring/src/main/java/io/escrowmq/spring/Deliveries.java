package io.escrowmq.spring;

import io.escrowmq.light.Received;
import io.escrowmq.light.Verdict;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.converter.MessageConversionException;

/**
 * Invokes a listener method, and decides the next step for messages on which the method fails. Thread-safe.
 * @param database empty if effects may happen more than once
 */
record Deliveries(
    Subscription subscription,
    ListenerMethod method,
    Optional<OnceInDatabase> database,
    Surroundings surroundings) {

  private static final Logger log = LoggerFactory.getLogger(Deliveries.class);

  /**
   * The components around a listener.
   * @param observations record each delivery
   * @param template converts replies
   * @param interceptors wrap each call, the first one outermost
   * @param errors decides the next step for messages on which the method fails
   */
  record Surroundings(
      MessageObservations observations,
      Supplier<EscrowTemplate> template,
      List<ReceiveInterceptor> interceptors,
      ReceiveErrorHandler errors) {}

  /**
   * Processes messages, and rethrows any exception of the application.
   */
  void call(List<Received> received) throws Exception {
    List<IncomingMessage> messages = received.stream().map(IncomingMessage::new).toList();
    IncomingMessage first = messages.get(0);
    Object answer =
        surroundings
            .observations()
            .receiving(first, subscription.group(), () -> around(messages, 0));
    if (answer != null && messages.size() == 1 && first.received().isRequest()) {
      reply(first.received(), answer);
    }
  }

  private @Nullable Object around(List<IncomingMessage> messages, int next) throws Exception {
    if (next < surroundings.interceptors().size()) {
      return surroundings
          .interceptors()
          .get(next)
          .intercept(subscription.group(), messages, () -> around(messages, next + 1));
    }
    return database.isPresent()
        ? database.get().call(method, subscription.group(), messages)
        : method.call(messages);
  }

  /**
   * The method's effects are complete, so a lost reply must not cause a redelivery.
   */
  private void reply(Received message, Object answer) {
    try {
      Answers.reply(message, surroundings.template().get().converted(answer));
    } catch (SendFailedException | MessageConversionException e) {
      log.warn("The reply of {} did not reach the requester", method, e);
    }
  }

  /**
   * Returns the verdict for a message on which {@link #call} has failed.
   */
  Verdict failed(Received message, Throwable thrown) {
    Exception failure = thrown instanceof Exception known ? known : new ExecutionException(thrown);
    Attempts attempts = subscription.attempts();
    int attempt = attempts.number(message);
    NextStep wanted = decide(message, attempt, failure);
    NextStep step = Answers.tellsFailure(message, failure) ? NextStep.DONE : wanted;
    log.warn(
        "{} failed on message {} of topic {}{}, attempt {}: {}",
        method,
        message.id(),
        message.topic(),
        message.keys().isEmpty() ? "" : " with the keys " + String.join(" ", message.keys()),
        attempts.describe(attempt),
        subscription.manner().broadcast() ? "NOT DELIVERED AGAIN" : step,
        failure);
    return switch (step) {
      case DONE -> Verdict.done();
      case DEAD_LETTER -> Verdict.deadLetter();
      case RETRY ->
          attempts
              .pauseAfter(attempt, subscription.manner().ordered())
              .map(Verdict::retryAfter)
              .orElseGet(Verdict::retry);
    };
  }

  private NextStep decide(Received message, int attempt, Exception failure) {
    if (subscription.manner().broadcast()) {
      return NextStep.DONE;
    }
    boolean last = attempt >= subscription.attempts().most();
    boolean dead = last || !subscription.attempts().areWorthwhile(failure);
    NextStep usual = dead ? NextStep.DEAD_LETTER : NextStep.RETRY;
    try {
      NextStep wanted =
          surroundings
              .errors()
              .handle(
                  new ReceiveError(
                      subscription.group(), new IncomingMessage(message), attempt, failure, usual));
      return Objects.requireNonNull(wanted, "the next step is null") == NextStep.RETRY && last
          ? NextStep.DEAD_LETTER
          : wanted;
    } catch (RuntimeException | LinkageError e) {
      log.error("The error handler of {} failed itself", method, e);
      return usual;
    }
  }
}
