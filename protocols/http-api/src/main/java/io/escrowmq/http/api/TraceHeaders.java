package io.escrowmq.http.api;

import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.protocol.tracing.TraceContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * The trace context of a request (source: W3C Trace Context, section 3).
 *
 * @param properties the context as message properties; empty if the request has none
 */
public record TraceHeaders(Map<String, String> properties) {

  /**
   * Reads the headers. As the standard requires, an invalid context is dropped and does not fail
   * the request.
   *
   * @param headers returns all values of the named header
   */
  public static TraceHeaders of(Function<String, List<String>> headers) {
    return new TraceHeaders(
        TraceContext.of(
                String.join(",", headers.apply(TraceContext.PARENT)),
                String.join(",", headers.apply(TraceContext.STATE)))
            .map(TraceContext::properties)
            .orElse(Map.of()));
  }

  /**
   * Returns the message with this trace context, unless the message has its own {@code traceparent}
   * property. If the request has no trace headers but the message is a CloudEvent with the
   * distributed tracing extension, that context is copied into {@code traceparent}, which is the
   * only property that instrumented consumers read.
   */
  public PlainMessage applyTo(PlainMessage message) {
    Map<String, String> own = message.properties();
    if (own.containsKey(TraceContext.PARENT)) {
      return message;
    }
    Map<String, String> context =
        properties.isEmpty()
            ? TraceContext.of(own::get).map(TraceContext::properties).orElse(Map.of())
            : properties;
    if (context.isEmpty()) {
      return message;
    }
    Map<String, String> all = new HashMap<>(own);
    context.forEach(all::putIfAbsent);
    return message.withProperties(all);
  }
}
