package io.escrowmq.spring.internal.sagas;

import io.escrowmq.saga.StepInterceptor;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Runs each saga command through the application's interceptors, within an observation that
 * continues the trace in which the saga was started. Thread-safe.
 *
 * @param interceptors the first one is outermost
 */
public record ObservingStepInterceptor(
    ObservationRegistry registry, List<ReceiveInterceptor> interceptors)
    implements StepInterceptor {

  @Override
  public void intercept(Command command, Callable<Result> next) throws Exception {
    IncomingMessage message = new ReceivedMessage(command.message());
    if (registry.isNoop()) {
      proceed(0, message, next::call);
      return;
    }
    Observation observation = observation(command, message);
    observation.observeChecked(() -> {
      proceed(0, message, () -> callAndRecord(next, observation));
    });
  }

  private static Result callAndRecord(Callable<Result> next, Observation observation)
      throws Exception {
    Result result = next.call();
    observation.lowCardinalityKeyValue("outcome", result.name().toLowerCase(Locale.ROOT));
    return result;
  }

  /**
   * Calls the interceptors from {@code index} on, and then the step. The topic is passed as the
   * consumer group, because a step's group has the name of its topic.
   */
  private @Nullable Object proceed(
      int index, IncomingMessage message, Callable<@Nullable Object> step) throws Exception {
    if (index == interceptors.size()) {
      return step.call();
    }
    return interceptors
        .get(index)
        .intercept(message.topic(), List.of(message), () -> proceed(index + 1, message, step));
  }

  private Observation observation(Command command, IncomingMessage message) {

    return Observation.createNotStarted(
            "escrowmq.step", () -> MessageObservations.receiverContext(message), registry)
        .contextualName(command.step() + " " + command.action())
        .lowCardinalityKeyValue("saga", command.saga())
        .lowCardinalityKeyValue("step", command.step())
        .lowCardinalityKeyValue("action", command.action())
        .lowCardinalityKeyValue("outcome", "failed")
        .highCardinalityKeyValue("key", command.key());
  }
}
