package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.internal.messages.MessageArguments;
import io.escrowmq.spring.internal.messages.ReceivedHeaders;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.MethodParameter;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.messaging.Message;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.messaging.support.GenericMessage;

/**
 * Calls one method of the application. Thread-safe.
 *
 * @param list builds the payload of a batch listener
 */
public record BeanListenerMethod(InvocableHandlerMethod method, Optional<BatchPayloadBuilder> list)
    implements ListenerMethod {

  private static final String LIST_HINT =
      " (the List is the payload of one message; to receive several messages per call, set"
          + " batch = 100)";

  @Override
  public @Nullable Object call(List<IncomingMessage> messages) throws Exception {
    if (list.isPresent()) {
      List<Object> payloads = list.get().of(messages);
      return HandlerMethodValidator.invoke(
          () -> method.invoke(new GenericMessage<>(payloads), payloads));
    }
    return call(messages.get(0), MessageArguments.withHeaders(messages.get(0)));
  }

  /**
   * Calls the method with a single message.
   *
   * @param content the headers, with the body or with a payload that has been read from it
   */
  @Nullable Object call(IncomingMessage message, Message<?> content) throws Exception {
    List<Object> whole = new ArrayList<>();
    for (MethodParameter parameter : method.getMethodParameters()) {
      MessageArguments.as(message, parameter.getParameterType()).ifPresent(whole::add);
    }
    try {
      return HandlerMethodValidator.invoke(() -> method.invoke(content, whole.toArray()));
    } catch (MessageConversionException e) {
      boolean takesList = List.of(method.getMethod().getParameterTypes()).contains(List.class);
      throw takesList ? new MessageConversionException(e.getMessage() + LIST_HINT, e) : e;
    } catch (ConversionFailedException e) {
      if (unhideHeader(content, whole.toArray())) {
        return call(message, content);
      }
      throw e;
    }
  }

  /** Gives a parameter that cannot hold the sender's header the delivery's header of that name. */
  private boolean unhideHeader(Message<?> content, Object[] provided) {
    try {
      ValidatingHandlerMethod.argumentsOf(method, content, provided);
      return false; // the method has run, and its own conversion has failed
    } catch (ConversionFailedException e) {
      return content.getHeaders() instanceof ReceivedHeaders all && all.unhide(e.getValue());
    }
  }

  @Override
  public String toString() {
    return method.getShortLogMessage();
  }
}
