package io.escrowmq.spring;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.messaging.support.GenericMessage;

/**
 * Calls the application's method. Thread-safe.
 *
 * @param list builds the payload of a batch listener
 */
record ListenerMethod(InvocableHandlerMethod method, Optional<BatchPayloadBuilder> list) {

  private static final String LIST_HINT =
      " (the List is the payload of one message; to receive several messages per call, set"
          + " batch = 100)";

  /**
   * Returns the result of the method, and rethrows its exceptions.
   *
   * @param messages exactly one, unless the method is a batch listener
   */
  @Nullable Object call(List<IncomingMessage> messages) throws Exception {
    return HandlerMethodValidator.invoke(() -> invoke(messages));
  }

  private @Nullable Object invoke(List<IncomingMessage> messages) throws Exception {
    if (list.isPresent()) {
      List<Object> payloads = list.get().of(messages);
      return method.invoke(new GenericMessage<>(payloads), payloads);
    }
    IncomingMessage message = messages.get(0);
    List<Object> whole = new ArrayList<>();
    for (MethodParameter parameter : method.getMethodParameters()) {
      message.as(parameter.getParameterType()).ifPresent(whole::add);
    }
    try {
      return method.invoke(message.withHeaders(), whole.toArray());
    } catch (MessageConversionException e) {
      throw takesList() ? new MessageConversionException(e.getMessage() + LIST_HINT, e) : e;
    }
  }

  private boolean takesList() {
    return Arrays.asList(method.getMethod().getParameterTypes()).contains(List.class);
  }

  @Override
  public String toString() {
    return method.getShortLogMessage();
  }
}
