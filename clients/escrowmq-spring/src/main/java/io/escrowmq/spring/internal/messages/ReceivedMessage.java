package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.spring.IncomingMessage;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** A received message, with the parts that an interceptor can modify. Not thread-safe. */
public final class ReceivedMessage implements IncomingMessage {
  private final Received message;

  /**
   * The message as the official client's {@code MessageExt}, created on demand. Once it exists,
   * topic, body and headers are read from it, because an interceptor may have modified them.
   */
  private @Nullable OfficialMessage official;

  public ReceivedMessage(Received message) {
    this.message = message;
  }

  /** Returns the message that the application got as an {@link IncomingMessage}. */
  public static ReceivedMessage of(IncomingMessage message) {
    return (ReceivedMessage) message;
  }

  public Received received() {
    return message;
  }

  /**
   * Returns the official client's form of the message. Call only if {@link
   * OfficialClientDetector#IS_PRESENT}.
   */
  public OfficialMessage official() {
    if (official == null) {
      official = new OfficialMessage(message);
    }
    return official;
  }

  /** Returns the message properties as headers. */
  public Map<String, Object> properties() {
    return Collections.unmodifiableMap(
        official == null
            ? PropertyCodec.all(Wire.stored(message).properties())
            : official.properties());
  }

  /** Adds the {@link #properties} to a map. */
  void copyPropertiesTo(Map<String, Object> headers) {
    if (official == null) {
      PropertyCodec.forEach(Wire.stored(message).properties(), headers::put);
    } else {
      headers.putAll(official.properties());
    }
  }

  @Override
  public String topic() {
    return official == null ? message.topic() : official.topic();
  }

  @Override
  public byte[] body() {
    return official == null ? Wire.stored(message).decompressWithAnyCodec() : official.body();
  }

  @Override
  public Optional<String> header(String name) {
    return official == null
        ? message.property(name)
        : Optional.ofNullable(official.properties().get(name));
  }

  @Override
  public String id() {
    return message.id();
  }

  @Override
  public Optional<String> tag() {
    return header(PropertyCodec.TAG);
  }

  @Override
  public List<String> keys() {
    return message.keys();
  }

  @Override
  public Optional<String> orderingKey() {
    return header(PropertyCodec.ORDERING_KEY);
  }

  @Override
  public OptionalInt priority() {
    return PropertyCodec.priority(header(PropertyCodec.PRIORITY).orElse(""));
  }

  @Override
  public String broker() {
    return Wire.broker(message).orElse("");
  }

  @Override
  public int queue() {
    return message.queue();
  }

  @Override
  public long offset() {
    return message.offset();
  }

  @Override
  public Optional<String> exceptionClass() {
    return message.exceptionClass();
  }

  @Override
  public Optional<String> exceptionMessage() {
    return message.exceptionMessage();
  }

  @Override
  public int attempt() {
    return message.attempt();
  }

  @Override
  public Instant sentAt() {
    return message.sentAt();
  }

  @Override
  public String toString() {
    return message.toString();
  }
}
