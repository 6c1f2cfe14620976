package io.escrowmq.server.tracing;

import io.escrowmq.spi.protocol.tracing.MessageSpan;
import io.escrowmq.spi.protocol.tracing.TracedMessage;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.common.AttributesBuilder;
import io.opentelemetry.api.trace.SpanKind;
import java.util.Locale;

/**
 * The name, kind and attributes of a span (source: OpenTelemetry's semantic conventions for
 * messaging spans). The conventions define only the operations of clients, so the broker's spans
 * have no {@code messaging.operation.type}, and never the kind PRODUCER or CONSUMER.
 */
record SpanDescription(String name, SpanKind kind, Attributes attributes) {

  private static final String OWN = "messaging.escrowmq.";
  private static final String PRODUCER_GROUP = OWN + "producer.group.name";

  static SpanDescription of(MessageSpan span) {
    TracedMessage message = span.messages().getFirst();
    AttributesBuilder attributes = attributesOf(message).toBuilder();
    String operation = describe(span.step(), attributes);
    attributes.put("messaging.system", "escrowmq").put("messaging.operation.name", operation);
    return new SpanDescription(
        operation + " " + message.queue().topic(), kindOf(span.step()), attributes.build());
  }

  /** Returns the attributes that describe a message, in a span or in a link. */
  static Attributes attributesOf(TracedMessage message) {
    AttributesBuilder attributes =
        Attributes.builder()
            .put("messaging.destination.name", message.queue().topic())
            .put("messaging.destination.partition.id", Integer.toString(message.queue().queue()))
            .put("messaging.message.body.size", message.bodyBytes());
    putUnlessEmpty(attributes, "messaging.message.id", message.id());
    return attributes.build();
  }

  /** Adds the attributes of the step, and returns the name of its operation. */
  private static String describe(MessageSpan.Step step, AttributesBuilder attributes) {
    return switch (step) {
      case MessageSpan.Held it -> {
        attributes.put(PRODUCER_GROUP, it.producerGroup());
        yield "hold";
      }
      case MessageSpan.CheckedBack it -> {
        attributes.put(PRODUCER_GROUP, it.producerGroup()).put(OWN + "attempt", it.attempt());
        yield "check";
      }
      case MessageSpan.Parked it -> {
        attributes
            .put(PRODUCER_GROUP, it.producerGroup())
            .put("error.type", it.reason().toLowerCase(Locale.ROOT));
        yield "park";
      }
      case MessageSpan.Decided it -> {
        attributes
            .put(PRODUCER_GROUP, it.producerGroup())
            .put(OWN + "decision", it.committed() ? "commit" : "rollback")
            .put(OWN + "decided_by", it.decidedBy().toLowerCase(Locale.ROOT));
        yield "decide";
      }
      case MessageSpan.Delivered it -> {
        putUnlessEmpty(attributes, "messaging.consumer.group.name", it.consumerGroup());
        putUnlessEmpty(attributes, "messaging.client.id", it.clientId());
        attributes.put(OWN + "offset", it.offset()).put(OWN + "attempt", it.attempt());
        yield "deliver";
      }
    };
  }

  /**
   * Returns the span kind. Spans that measure a wait, such as the time until a delivery, are
   * INTERNAL, so that tracing tools do not count them as slow requests.
   */
  private static SpanKind kindOf(MessageSpan.Step step) {
    return switch (step) {
      case MessageSpan.Held _ -> SpanKind.SERVER;
      case MessageSpan.CheckedBack _ -> SpanKind.CLIENT;
      case MessageSpan.Parked _, MessageSpan.Decided _, MessageSpan.Delivered _ ->
          SpanKind.INTERNAL;
    };
  }

  private static void putUnlessEmpty(AttributesBuilder attributes, String name, String value) {
    if (!value.isEmpty()) {
      attributes.put(name, value);
    }
  }
}
