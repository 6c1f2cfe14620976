package io.escrowmq.protocol.http.content;

import static io.escrowmq.spi.protocol.messages.MessageMetadata.CLOUD_EVENTS_CONTENT_TYPE;
import static io.escrowmq.spi.protocol.messages.MessageMetadata.CLOUD_EVENTS_PREFIX;
import static io.escrowmq.spi.protocol.messages.MessageMetadata.CONTENT_TYPE;

import io.escrowmq.http.api.ContentType;
import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.JsonEncoding;
import io.escrowmq.http.api.JsonRequests;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.json.JsonFactory;

/**
 * A CloudEvent in structured mode, in which one JSON object (the envelope) has both the attributes
 * and the data (source: JSON Event Format for CloudEvents). The whole envelope becomes the message
 * body, and the attributes are also copied into message properties. The content type properties
 * name the type of the envelope and not that of the data, because consumers apply them to the body.
 *
 * @param envelope the event's JSON as it was sent, in UTF-8
 * @param properties the message properties that describe the event
 */
public record StructuredEvent(ByteBuffer envelope, Map<String, String> properties) {

  private static final String SINGLE = "application/cloudevents+json";
  private static final String BATCH = "application/cloudevents-batch+json";
  private static final List<String> REQUIRED = List.of("specversion", "id", "source", "type");
  private static final Set<String> DATA = Set.of("data", "data_base64");
  private static final int MAX_ATTRIBUTES = 256;
  private static final String HINT = "Send CloudEvents 1.0 in their JSON format.";

  /**
   * The parser factory. It needs no limit on the number of tokens, because the event's data is
   * skipped.
   */
  private static final JsonFactory FACTORY = new JsonFactory();

  /** Returns whether the content type is that of an event, or of a batch of events, in JSON. */
  public static boolean isDeclaredBy(ContentType type) {
    return type.mediaType().equals(SINGLE) || isBatch(type);
  }

  /** Returns whether the content type is that of a batch of events in JSON. */
  public static boolean isBatch(ContentType type) {
    return type.mediaType().equals(BATCH);
  }

  /**
   * Parses the event, or the batch of events, that the content type declares.
   *
   * @param maxEvents parsing stops at the first event beyond this number
   * @throws HttpProblemException if the body is not what the content type declares
   */
  public static List<StructuredEvent> parse(ByteBuffer body, ContentType type, int maxEvents) {
    ByteBuffer utf8 = JsonEncoding.toUtf8(body, type);
    byte[] json = new byte[utf8.remaining()];
    utf8.duplicate().get(json);
    List<StructuredEvent> events = new ArrayList<>();
    try (JsonParser parser = JsonEncoding.open(FACTORY, json)) {
      JsonToken first = parser.nextToken();
      if (!isBatch(type)) {
        events.add(read(parser, json));
      } else if (first != JsonToken.START_ARRAY) {
        throw JsonRequests.malformed("A batch of CloudEvents must be a JSON array", HINT);
      }
      while (isBatch(type)
          && events.size() <= maxEvents
          && parser.nextToken() != JsonToken.END_ARRAY) {
        events.add(read(parser, json));
      }
      if (events.size() <= maxEvents && parser.nextToken() != null) {
        throw JsonRequests.malformed("The body has more than one JSON value", HINT);
      }
      return events;
    } catch (JacksonException e) {
      throw JsonRequests.malformed("The body is not valid JSON: " + JsonRequests.reasonOf(e), HINT);
    }
  }

  private static StructuredEvent read(JsonParser parser, byte[] json) {
    if (parser.currentToken() != JsonToken.START_OBJECT) {
      throw JsonRequests.malformed("A CloudEvent must be a JSON object", HINT);
    }
    int start = (int) parser.currentTokenLocation().getByteOffset();
    Map<String, String> properties = attributes(parser);
    int end = (int) parser.currentTokenLocation().getByteOffset() + 1;
    for (String name : REQUIRED) {
      if (properties.getOrDefault(CLOUD_EVENTS_PREFIX + name, "").isEmpty()) {
        throw HttpProblemException.invalid("A CloudEvent has no attribute '" + name + "'", HINT);
      }
    }
    JsonRequests.requireUnicode("", properties);
    properties.put(CONTENT_TYPE, SINGLE);
    properties.put(CLOUD_EVENTS_CONTENT_TYPE, SINGLE);
    return new StructuredEvent(ByteBuffer.wrap(json, start, end - start).slice(), properties);
  }

  private static Map<String, String> attributes(JsonParser parser) {
    Map<String, String> properties = new HashMap<>();
    for (String name = parser.nextName(); name != null; name = parser.nextName()) {
      JsonToken value = parser.nextToken();
      if (DATA.contains(name) || value.isStructStart() || value == JsonToken.VALUE_NULL) {
        parser.skipChildren();
      } else if (properties.size() < MAX_ATTRIBUTES) {
        properties.put(CLOUD_EVENTS_PREFIX + name, parser.getString());
      } else {
        throw HttpProblemException.invalid(
            "A CloudEvent has more than " + MAX_ATTRIBUTES + " attributes",
            "Move them into 'data'.");
      }
    }
    return properties;
  }
}
