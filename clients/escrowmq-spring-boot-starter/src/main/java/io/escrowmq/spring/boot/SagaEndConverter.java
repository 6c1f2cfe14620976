package io.escrowmq.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.saga.SagaEnd;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.converter.MessageConverter;

/**
 * Parses the server's {@code SagaEnd} messages. Bypasses the application's JSON mapper, whose
 * settings, such as a naming strategy, may not match the server's format. Stateless.
 */
final class SagaEndConverter implements MessageConverter {

  /**
   * Returns null if the target type is not {@code SagaEnd}, or if an application's converter wrote
   * the message instead of the server.
   */
  @Override
  public @Nullable Object fromMessage(Message<?> message, Class<?> type) {
    // Compare the class by name, because an application may exclude escrowmq-saga.
    if (!type.getName().equals("io.escrowmq.saga.SagaEnd")
        || !(message.getPayload() instanceof byte[] body)) {
      return null;
    }
    String json = new String(body, UTF_8);
    if (!json.startsWith("{\"saga\":")) {
      return null;
    }
    try {
      Map<String, String> members = JsonElement.rawMembers(json);
      return members.containsKey("details") ? null : SagaEnd.parse(json);
    } catch (IllegalArgumentException e) {
      throw new MessageConversionException("the message is not the end of a saga", e);
    }
  }

  @Override
  public @Nullable Message<?> toMessage(Object payload, @Nullable MessageHeaders headers) {
    return null;
  }
}
