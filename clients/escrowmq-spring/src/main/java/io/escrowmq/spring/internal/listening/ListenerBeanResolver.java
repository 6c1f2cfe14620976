package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.FailedDelivery;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ListenerErrorHandler;
import io.escrowmq.spring.ListenerInterceptor;
import io.escrowmq.spring.ReceiveError;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.OfficialClientDetector;
import io.escrowmq.spring.internal.messages.ReceivedMessage;
import java.lang.reflect.Method;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.rocketmq.common.message.MessageExt;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Finds the application's interceptors and error handlers. A {@code ListenerInterceptor} or {@code
 * ListenerErrorHandler} uses the official client's message type, but works without that client as
 * long as it accesses no message.
 */
public record ListenerBeanResolver(BeanFactory beans) {

  /** Returns the interceptors, outermost first. */
  public List<ReceiveInterceptor> interceptors() {
    return Stream.concat(
            beans
                .getBeanProvider(ListenerInterceptor.class)
                .orderedStream()
                .map(ListenerBeanResolver::adapted),
            beans.getBeanProvider(ReceiveInterceptor.class).orderedStream())
        .toList();
  }

  /**
   * Returns the error handler of a listener.
   *
   * @param name the bean name; empty for the only such bean, if any
   */
  ReceiveErrorHandler errorHandler(String name, Method listener) {
    if (!name.isEmpty()) {
      return beans.getBean(name) instanceof ListenerErrorHandler official
          ? adapted(official)
          : beans.getBean(name, ReceiveErrorHandler.class);
    }
    ObjectProvider<ReceiveErrorHandler> own = beans.getBeanProvider(ReceiveErrorHandler.class);
    ObjectProvider<ListenerErrorHandler> official =
        beans.getBeanProvider(ListenerErrorHandler.class);
    List<ReceiveErrorHandler> chosen = new ArrayList<>();
    own.ifUnique(chosen::add);
    official.ifUnique(it -> chosen.add(adapted(it)));
    long kinds = Stream.of(own, official).filter(it -> it.stream().findAny().isPresent()).count();
    if (kinds > 1 || chosen.size() < kinds) {
      throw new SetupException(
          "There are several ReceiveErrorHandler or ListenerErrorHandler beans, and "
              + listener
              + " does not specify which one to use",
          "Set the listener's errorHandler to one of the bean names, or use only one of the"
              + " two types and mark one bean as @Primary.");
    }
    return chosen.isEmpty() ? ReceiveError::usual : chosen.get(0);
  }

  static ReceiveInterceptor adapted(ListenerInterceptor official) {
    return (group, messages, listener) ->
        official.around(group, convertedLazily(messages), listener::call);
  }

  @SuppressWarnings("NullAway") // without the message class, no code can access the message
  private static ReceiveErrorHandler adapted(ListenerErrorHandler official) {
    return error ->
        official.failed(
            new FailedDelivery(
                error.group(),
                OfficialClientDetector.IS_PRESENT
                    ? ReceivedMessage.of(error.message()).official().message()
                    : null,
                error.attempt(),
                error.failure(),
                error.usual()));
  }

  private static List<MessageExt> convertedLazily(List<IncomingMessage> messages) {
    return new AbstractList<>() {
      @Override
      public MessageExt get(int index) {
        return ReceivedMessage.of(messages.get(index)).official().message();
      }

      @Override
      public int size() {
        return messages.size();
      }
    };
  }
}
