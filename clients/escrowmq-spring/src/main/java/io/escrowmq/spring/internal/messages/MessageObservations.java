package io.escrowmq.spring.internal.messages;

import io.escrowmq.spring.IncomingMessage;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Records sends and deliveries for metrics and traces. The trace context travels in the message
 * properties, so the trace continues at the receiver. Thread-safe.
 */
public record MessageObservations(ObservationRegistry registry) {

  private static final String SYSTEM = "escrowmq";

  /**
   * Observes a send.
   *
   * @param group identifies the application
   */
  public <T> T sending(MessageDraft message, String group, Function<MessageDraft, T> sending) {
    if (registry.isNoop()) {
      return sending.apply(message);
    }
    Map<String, String> headers = new LinkedHashMap<>(message.headers());
    return observation("send", message.topic(), group, senderContext(headers))
        .observe(() -> sending.apply(message.withHeaders(headers)));
  }

  /** Observes a send until its result is complete. */
  public <T> CompletableFuture<T> sendingAsync(
      MessageDraft message, String group, Function<MessageDraft, CompletableFuture<T>> sending) {
    if (registry.isNoop()) {
      return sending.apply(message);
    }
    Map<String, String> headers = new LinkedHashMap<>(message.headers());
    Observation observation =
        observation("send", message.topic(), group, senderContext(headers)).start();
    CompletableFuture<T> result;
    try (Observation.Scope scope = observation.openScope()) {
      result = sending.apply(message.withHeaders(headers));
    } catch (RuntimeException | Error e) {
      observation.error(e).stop();
      throw e;
    }
    return stopAfter(result, observation);
  }

  /**
   * Stops the observation when the send completes, and then completes the caller's future. In this
   * order, the caller finds the finished send in the metrics.
   */
  private static <T> CompletableFuture<T> stopAfter(
      CompletableFuture<T> result, Observation observation) {
    CompletableFuture<T> observed = new CompletableFuture<>();
    CompletableFuture<?> unused =
        result.whenComplete((value, failure) -> {
          try {
            if (failure != null) {
              observation.error(failure);
            }
            observation.stop();
          } finally {
            if (failure == null) {
              observed.complete(value);
            } else {
              observed.completeExceptionally(failure);
            }
          }
        });
    return observed;
  }

  /** Returns the context that adds the trace to the headers when its observation starts. */
  private static SenderContext<Map<String, String>> senderContext(Map<String, String> headers) {
    SenderContext<Map<String, String>> context =
        new SenderContext<>(
            (carrier, name, value) -> {
              if (carrier != null) {
                carrier.put(name, value);
              }
            },
            Kind.PRODUCER);
    context.setCarrier(headers);
    context.setRemoteServiceName(SYSTEM);
    return context;
  }

  /**
   * Observes the processing of a message.
   *
   * @param group the listener's group
   */
  public @Nullable Object receiving(
      IncomingMessage message, String group, Callable<@Nullable Object> working) throws Exception {
    if (registry.isNoop()) {
      return working.call();
    }
    return observation("receive", message.topic(), group, receiverContext(message))
        .<@Nullable Object, Exception>observeChecked(working::call);
  }

  /** Like {@link #receiving}, for a caller that opens the scope and stops the observation. */
  public Observation startReceiving(IncomingMessage message, String group) {
    return registry.isNoop()
        ? Observation.NOOP
        : observation("receive", message.topic(), group, receiverContext(message)).start();
  }

  /** Returns the context that continues the trace of a received message. */
  public static ReceiverContext<IncomingMessage> receiverContext(IncomingMessage message) {
    ReceiverContext<IncomingMessage> context =
        new ReceiverContext<>((carrier, name) -> carrier.header(name).orElse(null), Kind.CONSUMER);
    context.setCarrier(message);
    context.setRemoteServiceName(SYSTEM);
    return context;
  }

  private Observation observation(
      String operation, String topic, String group, Observation.Context context) {
    return Observation.createNotStarted(SYSTEM + "." + operation, () -> context, registry)
        .contextualName(topic + " " + operation)
        .lowCardinalityKeyValue("topic", topic)
        .lowCardinalityKeyValue("group", group);
  }
}
