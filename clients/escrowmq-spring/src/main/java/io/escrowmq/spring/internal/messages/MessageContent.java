package io.escrowmq.spring.internal.messages;

import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.PropertyCodec;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The parts of an {@code IncomingMessage} that an interceptor can modify. Not thread-safe. */
public final class MessageContent {
  private final Received message;

  /**
   * The message as the official client's {@code MessageExt}, created on demand. Once it exists,
   * topic, body and headers are read from it, because an interceptor may have modified them.
   */
  private @Nullable OfficialMessage official;

  public MessageContent(Received message) {
    this.message = message;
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

  public String topic() {
    return official == null ? message.topic() : official.topic();
  }

  public byte[] body() {
    return official == null ? Wire.stored(message).decompressWithAnyCodec() : official.body();
  }

  public Optional<String> header(String name) {
    return official == null
        ? message.property(name)
        : Optional.ofNullable(official.properties().get(name));
  }
}
