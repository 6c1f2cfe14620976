package io.escrowmq.spi.protocol.messages;

import io.escrowmq.spi.protocol.tracing.TraceContext;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The user properties that carry a message's content type, trace context and CloudEvents attributes
 * between protocols. Stateless.
 */
public final class MessageMetadata {

  /**
   * The media type that the sender declared. The name differs from Spring's {@code contentType} on
   * purpose: Spring chooses a converter by that header, so a listener for strings would refuse a
   * message that is labelled as JSON.
   */
  public static final String CONTENT_TYPE = "Content-Type";

  /** The prefix of CloudEvents attributes, as in the CloudEvents SDK's converter for Spring. */
  public static final String CLOUD_EVENTS_PREFIX = "ce-";

  /** The attribute that marks a message as a CloudEvent. */
  public static final String CLOUD_EVENTS_VERSION = "ce-specversion";

  /** The media type of a CloudEvent's data. */
  public static final String CLOUD_EVENTS_CONTENT_TYPE = "ce-datacontenttype";

  private static final String SPRING_CONTENT_TYPE = "contentType";

  private MessageMetadata() {}

  /**
   * Returns the media type of the body: the first present of {@code ce-datacontenttype}, {@code
   * contentType} and {@code Content-Type}.
   */
  public static Optional<String> contentType(Map<String, String> properties) {
    return Stream.of(CLOUD_EVENTS_CONTENT_TYPE, SPRING_CONTENT_TYPE, CONTENT_TYPE)
        .map(properties::get)
        .filter(Objects::nonNull)
        .findFirst();
  }

  /**
   * Returns whether a repeated send has the properties of the first send. The trace context does
   * not count, because each attempt is a span of its own. A content type or CloudEvents attributes
   * count only if the first message has them, because earlier releases did not store them.
   */
  public static boolean isRepetition(Map<String, String> first, Map<String, String> repeated) {
    return compared(first, first).equals(compared(repeated, first));
  }

  private static Map<String, String> compared(Map<String, String> all, Map<String, String> first) {
    Map<String, String> compared = new HashMap<>(all);
    TraceContext.PROPERTIES.forEach(compared::remove);
    if (!first.containsKey(CONTENT_TYPE)) {
      compared.remove(CONTENT_TYPE);
    }
    if (!first.containsKey(CLOUD_EVENTS_VERSION) && all.containsKey(CLOUD_EVENTS_VERSION)) {
      compared.keySet().removeIf(name -> name.startsWith(CLOUD_EVENTS_PREFIX));
    }
    return compared;
  }
}
