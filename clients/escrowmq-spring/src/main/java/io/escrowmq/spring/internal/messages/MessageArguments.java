package io.escrowmq.spring.internal.messages;

import java.util.Optional;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.support.HeadersMethodArgumentResolver;
import org.springframework.messaging.support.GenericMessage;

/** Presents a received message in the forms that listener methods can take. */
public final class MessageArguments {

  private MessageArguments() {}

  /** Returns a Spring message with the body and the {@link ReceivedHeaders}. */
  public static Message<byte[]> withHeaders(ReceivedMessage message) {
    return new GenericMessage<>(message.content().body(), new ReceivedHeaders(message.content()));
  }

  /** Returns whether the type represents a whole message rather than a payload. */
  public static boolean isWhole(Class<?> type) {
    return ReceivedMessage.class.isAssignableFrom(type)
        || type.getName().equals("org.apache.rocketmq.common.message.MessageExt");
  }

  /** Returns the message as an argument of the given type; empty if the type is a payload type. */
  public static Optional<Object> as(ReceivedMessage message, Class<?> type) {
    if (OfficialClientDetector.IS_PRESENT && OfficialMessage.fits(type)) {
      return Optional.of(message.content().official().message());
    }
    return type.isInstance(message) ? Optional.of(message) : Optional.empty();
  }

  /** Returns whether a parameter takes the payload, rather than headers or the whole message. */
  public static boolean isPayload(MethodParameter parameter) {
    return !parameter.hasParameterAnnotation(Header.class)
        && !new HeadersMethodArgumentResolver().supportsParameter(parameter)
        && !isWhole(parameter.getParameterType());
  }
}
