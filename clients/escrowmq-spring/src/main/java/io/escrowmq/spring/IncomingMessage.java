package io.escrowmq.spring;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Properties;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.GenericMessage;

/** A message that a listener gets. Its method may take it beside the payload. Not thread-safe. */
public final class IncomingMessage {

  private final Received message;

  /** Once there is one, it counts: an interceptor may have changed it. */
  private @Nullable OfficialMessage official;

  IncomingMessage(Received message) {
    this.message = message;
  }

  /** The same in every delivery, and {@link SendReceipt#messageId} to its sender. */
  public String id() {
    return message.id();
  }

  /** Where it comes from. */
  public String topic() {
    return official == null ? message.topic() : official.topic();
  }

  /** The bytes of the payload. */
  public byte[] body() {
    return official == null ? Wire.stored(message).unpackedByAnyMeans() : official.body();
  }

  /** See {@link OutgoingMessage#tag}. */
  public Optional<String> tag() {
    return header(Properties.TAG);
  }

  /** See {@link OutgoingMessage#keys}. */
  public List<String> keys() {
    return message.keys();
  }

  /** One that its sender gave it, or a server. */
  public Optional<String> header(String name) {
    return official == null
        ? message.property(name)
        : Optional.ofNullable(official.properties().get(name));
  }

  /** Which delivery to the group this is; the first one is 1. */
  public int attempt() {
    return message.attempt();
  }

  /** When it was sent, by its sender's clock. */
  public Instant sentAt() {
    return message.sentAt();
  }

  Received received() {
    return message;
  }

  /** Only if {@link OfficialClient#IS_THERE}. */
  OfficialMessage official() {
    if (official == null) {
      official = new OfficialMessage(message);
    }
    return official;
  }

  /** Its properties are headers. */
  Map<String, Object> properties() {
    return new HashMap<>(
        official == null
            ? Properties.all(Wire.stored(message).properties())
            : official.properties());
  }

  /** With its properties as headers, and what else listeners want to know. */
  Message<byte[]> withHeaders() {
    Map<String, Object> headers = properties();
    headers.put("topic", topic());
    headers.put("messageId", id());
    headers.put("attempt", attempt());
    return new GenericMessage<>(body(), headers);
  }

  /** Whether that is the type of a message, and so of no payload. */
  static boolean isWhole(Class<?> type) {
    return type == IncomingMessage.class
        || type.getName().equals("org.apache.rocketmq.common.message.MessageExt");
  }

  /** This message as a parameter of that type would take it; empty if it is for a payload. */
  Optional<Object> as(Class<?> type) {
    if (OfficialClient.IS_THERE && OfficialMessage.fits(type)) {
      return Optional.of(official().message());
    }
    return type.isInstance(this) ? Optional.of(this) : Optional.empty();
  }

  @Override
  public String toString() {
    return message.toString();
  }
}
