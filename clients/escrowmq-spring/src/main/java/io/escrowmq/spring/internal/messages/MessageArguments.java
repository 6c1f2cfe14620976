package io.escrowmq.spring.internal.messages;

import io.escrowmq.spring.IncomingMessage;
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
  public static Message<byte[]> withHeaders(IncomingMessage message) {
    return new GenericMessage<>(message.body(), new ReceivedHeaders(ReceivedMessage.of(message)));
  }

  /** Returns whether the type represents a whole message rather than a payload. */
  public static boolean isWhole(Class<?> type) {
    return IncomingMessage.class.isAssignableFrom(type)
        || type.getName().equals("org.apache.rocketmq.common.message.MessageExt");
  }

  /** Returns the message as an argument of the given type; empty if the type is a payload type. */
  public static Optional<Object> as(IncomingMessage message, Class<?> type) {
    if (OfficialClientDetector.IS_PRESENT && OfficialMessage.fits(type)) {
      return Optional.of(ReceivedMessage.of(message).official().message());
    }
    return type.isAssignableFrom(IncomingMessage.class) ? Optional.of(message) : Optional.empty();
  }

  /** Returns whether a parameter takes the payload, rather than headers or the whole message. */
  public static boolean isPayload(MethodParameter parameter) {
    return !parameter.hasParameterAnnotation(Header.class)
        && !new HeadersMethodArgumentResolver().supportsParameter(parameter)
        && !isWhole(parameter.getParameterType());
  }
}
