package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import io.escrowmq.spring.internal.messages.PayloadType;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.messaging.Message;
import org.springframework.messaging.support.GenericMessage;

/**
 * Builds the list argument of a batch listener. Thread-safe.
 *
 * @param converter converts payloads
 * @param element the element type of the list
 * @param withHeaders whether each payload is wrapped in a Spring message
 */
record BatchPayloadBuilder(
    Supplier<PayloadConverter> converter, PayloadType element, boolean withHeaders) {

  /**
   * Creates the builder for a method's list parameter.
   *
   * @throws SetupException if the method has no such parameter
   */
  static BatchPayloadBuilder of(
      Method method, Class<?> beanClass, Supplier<PayloadConverter> converter) {
    for (int i = 0; i < method.getParameterCount(); i++) {
      MethodParameter parameter = new MethodParameter(method, i).withContainingClass(beanClass);
      if (parameter.getParameterType() == List.class) {
        ResolvableType element = ResolvableType.forMethodParameter(parameter).getGeneric(0);
        boolean withHeaders = Message.class.isAssignableFrom(element.toClass());
        return new BatchPayloadBuilder(
            converter,
            new PayloadType(parameter, withHeaders ? element.getGeneric(0) : element),
            withHeaders);
      }
    }
    throw new SetupException(
        method + " is a batch listener but has no List parameter",
        "Add a parameter that is a List of payloads.");
  }

  List<Object> of(List<IncomingMessage> messages) {
    return messages.stream().map(this::of).collect(Collectors.toCollection(ArrayList::new));
  }

  private Object of(IncomingMessage message) {
    Class<?> type = element.getParameterType();
    if (MessageArguments.isWhole(type)) {
      return MessageArguments.as(message, type).orElseThrow();
    }
    Message<byte[]> received = MessageArguments.withHeaders(message);
    Object payload = converter.get().read(received, element);
    return withHeaders ? new GenericMessage<>(payload, received.getHeaders()) : payload;
  }
}
