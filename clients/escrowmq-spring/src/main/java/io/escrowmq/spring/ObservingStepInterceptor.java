package io.escrowmq.spring;

import io.escrowmq.saga.StepInterceptor;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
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
record ObservingStepInterceptor(ObservationRegistry registry, List<ReceiveInterceptor> interceptors)
    implements StepInterceptor {

  @Override
  public void intercept(Command command, Callable<Result> next) throws Exception {
    IncomingMessage message = new IncomingMessage(command.message());
    if (registry.isNoop()) {
      proceed(0, message, next::call);
      return;
    }
    Observation observation = observation(command, message).start();
    try (Observation.Scope scope = observation.openScope()) {
      proceed(0, message, () -> callAndRecord(next, observation));
    } catch (Exception | Error e) { // any exception of the application
      observation.error(e);
      throw e;
    } finally {
      observation.stop();
    }
  }

  private static Result callAndRecord(Callable<Result> next, Observation observation)
      throws Exception {
    Result result = next.call();
    observation.lowCardinalityKeyValue("outcome", result.name().toLowerCase(Locale.ROOT));
    return result;
  }

  /** A command's consumer group has the name of its topic. */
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
    ReceiverContext<IncomingMessage> context =
        new ReceiverContext<>((carrier, name) -> carrier.header(name).orElse(null), Kind.CONSUMER);
    context.setCarrier(message);
    context.setRemoteServiceName("escrowmq");
    return Observation.createNotStarted("escrowmq.step", () -> context, registry)
        .contextualName(command.step() + " " + command.action())
        .lowCardinalityKeyValue("saga", command.saga())
        .lowCardinalityKeyValue("step", command.step())
        .lowCardinalityKeyValue("action", command.action())
        .lowCardinalityKeyValue("outcome", "failed")
        .highCardinalityKeyValue("key", command.key());
  }
}
