package io.escrowmq.spring;

import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.message.MessageExt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.converter.MessageConversionException;

/**
 * Has a listener's method called, and decides what becomes of messages on which it fails.
 * Thread-safe.
 *
 * @param database empty if effects may happen more than once
 */
record Deliveries(
    Subscription subscription,
    ListenerMethod method,
    Optional<OnceInDatabase> database,
    Surroundings surroundings) {

  private static final Logger log = LoggerFactory.getLogger(Deliveries.class);

  /**
   * What is around a listener.
   *
   * @param observations hear of each delivery
   * @param template sends answers
   * @param interceptors stand around each call, the first one outside
   * @param errors decides what becomes of messages on which the method fails
   */
  record Surroundings(
      MessageObservations observations,
      Supplier<EscrowTemplate> template,
      List<ListenerInterceptor> interceptors,
      ListenerErrorHandler errors) {}

  /**
   * A message that is not done, and what is to become of it.
   *
   * @param attempt the delivery that failed; the first one is 1
   */
  record Undone(MessageExt message, int attempt, NextStep step) {}

  /** Works on messages; returns those that are not done. */
  List<Undone> work(List<MessageExt> messages) {
    try {
      call(messages);
      return List.of();
    } catch (Exception e) { // whatever the application throws
      if (messages.size() == 1) {
        return failed(messages.get(0), e);
      }
      log.warn(
          "{} failed on {} messages at once, and gets them one by one", method, messages.size(), e);
      return messages.stream().flatMap(one -> work(List.of(one)).stream()).toList();
    }
  }

  private void call(List<MessageExt> messages) throws Exception {
    MessageExt first = messages.get(0);
    Object answer =
        surroundings
            .observations()
            .receiving(first, subscription.group(), () -> around(messages, 0));
    if (answer != null && messages.size() == 1 && MessageUtil.getReplyToClient(first) != null) {
      reply(first, answer);
    }
  }

  private @Nullable Object around(List<MessageExt> messages, int next) throws Exception {
    if (next < surroundings.interceptors().size()) {
      return surroundings
          .interceptors()
          .get(next)
          .around(subscription.group(), messages, () -> around(messages, next + 1));
    }
    return database.isPresent()
        ? database.get().call(method, subscription.group(), messages)
        : method.call(messages);
  }

  /** What the method did is done, so that a lost answer must not have it done again. */
  private void reply(MessageExt message, Object answer) {
    try {
      surroundings.template().get().reply(message, answer);
    } catch (SendFailedException | MessageConversionException e) {
      log.warn("{} has an answer that does not reach who asked", method, e);
    }
  }

  private List<Undone> failed(MessageExt message, Exception failure) {
    Attempts attempts = subscription.attempts();
    int attempt = attempts.number(message);
    NextStep wanted = decide(message, attempt, failure);
    NextStep step =
        Answers.tellsFailure(surroundings.template(), message, failure) ? NextStep.DONE : wanted;
    log.warn(
        "{} failed on message {} of topic {}{}, attempt {}: {}",
        method,
        message.getMsgId(),
        message.getTopic(),
        message.getKeys() == null ? "" : " with the keys " + message.getKeys(),
        attempts.describe(attempt),
        subscription.manner().broadcast() ? "NOT DELIVERED AGAIN" : step,
        failure);
    return step == NextStep.DONE ? List.of() : List.of(new Undone(message, attempt, step));
  }

  private NextStep decide(MessageExt message, int attempt, Exception failure) {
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
              .failed(new FailedDelivery(subscription.group(), message, attempt, failure, usual));
      return wanted == NextStep.RETRY && last ? NextStep.DEAD_LETTER : wanted;
    } catch (RuntimeException e) {
      log.error("The error handler of {} failed itself", method, e);
      return usual;
    }
  }
}
