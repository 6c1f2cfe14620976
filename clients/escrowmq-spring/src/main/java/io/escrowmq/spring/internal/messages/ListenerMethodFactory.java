package io.escrowmq.spring.internal.messages;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.Message;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.messaging.handler.annotation.support.DefaultMessageHandlerMethodFactory;
import org.springframework.messaging.handler.annotation.support.HeaderMethodArgumentResolver;
import org.springframework.messaging.handler.annotation.support.HeadersMethodArgumentResolver;
import org.springframework.messaging.handler.invocation.HandlerMethodArgumentResolver;
import org.springframework.messaging.support.GenericMessage;

/** Supplies the arguments of listener methods: headers as in Spring Messaging, and payloads. */
public final class ListenerMethodFactory extends DefaultMessageHandlerMethodFactory {

  public ListenerMethodFactory(BiFunction<Message<?>, PayloadType, Object> converter) {

    setArgumentResolvers(
        List.of(
            new HeaderMethodArgumentResolver(HeaderValues.conversionService(), null),
            new HeadersMethodArgumentResolver(),
            new PayloadResolver(converter)));
  }

  /**
   * Resolves a payload, alone or in a {@code Message} or {@code Optional}. Spring's resolvers
   * reject an empty body, which is a valid Protobuf message.
   */
  private static final class PayloadResolver implements HandlerMethodArgumentResolver {
    private final BiFunction<Message<?>, PayloadType, Object> converter;
    private final Map<MethodParameter, PayloadType> types = new ConcurrentHashMap<>();

    PayloadResolver(BiFunction<Message<?>, PayloadType, Object> converter) {
      this.converter = converter;
    }

    @Override
    public boolean supportsParameter(MethodParameter parameter) {
      Payload declared = parameter.getParameterAnnotation(Payload.class);
      return declared == null || (declared.value() + declared.expression()).isBlank();
    }

    @Override
    public @Nullable Object resolveArgument(MethodParameter parameter, Message<?> message) {
      boolean empty = message.getPayload() instanceof byte[] body && body.length == 0;
      if (parameter.getParameterType() == Optional.class) {
        return empty ? Optional.empty() : Optional.of(payload(parameter, message));
      }
      if (Message.class.isAssignableFrom(parameter.getParameterType())) {
        return new GenericMessage<>(payload(parameter, message), message.getHeaders());
      }
      Payload declared = parameter.getParameterAnnotation(Payload.class);
      return empty && declared != null && !declared.required() ? null : payload(parameter, message);
    }

    private Object payload(MethodParameter parameter, Message<?> message) {
      PayloadType type = types.computeIfAbsent(parameter, PayloadType::of);
      return type.getParameterType().isInstance(message.getPayload())
          ? message.getPayload()
          : converter.apply(message, type);
    }
  }
}
