package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.EscrowHandler;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.ListenerMethodFactory;
import io.escrowmq.spring.internal.messages.PayloadConverter;
import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;

/** Prepares the methods of beans for calls with converted and validated arguments. */
public record ListenerMethodBinder(
    BeanFactory beans, MessageHandlerMethodFactory methods, Supplier<PayloadConverter> converter) {

  private static final Logger log = LoggerFactory.getLogger(ListenerMethodBinder.class);

  /**
   * Binds one method.
   *
   * @param method the method of the bean's target class
   */
  public BeanListenerMethod bind(Object bean, Method method, boolean batch) {
    InvocableHandlerMethod plain =
        methods.createInvocableHandlerMethod(
            bean, AopUtils.selectInvocableMethod(method, bean.getClass()));
    return new BeanListenerMethod(
        validatorOf(method, batch)
            .<InvocableHandlerMethod>map(it -> new ValidatingHandlerMethod(plain, it))
            .orElse(plain),
        batch
            ? Optional.of(BatchPayloadBuilder.of(method, AopUtils.getTargetClass(bean), converter))
            : Optional.empty());
  }

  private Optional<ArgumentValidator> validatorOf(Method method, boolean batch) {
    try {
      return ArgumentValidator.of(beans, method);
    } catch (SetupException e) {
      if (batch || methods instanceof ListenerMethodFactory) {
        throw e;
      }
      // The application's own factory may have a validator that is not a bean.
      log.warn(
          "The payload of {} is validated only if the application's MessageHandlerMethodFactory has a validator, because there is no jakarta.validation.Validator bean",
          method);
      return Optional.empty();
    }
  }

  /** Binds the {@link EscrowHandler} methods of a bean. */
  TypeDispatcher bindHandlers(Object bean, List<Method> handlers, boolean batch) {
    Class<?> type = AopUtils.getTargetClass(bean);
    if (batch) {
      throw new SetupException(
          type.getName()
              + " sets batch, but an @EscrowHandler method receives one message per call",
          "Remove batch.");
    }
    Map<BeanListenerMethod, EscrowHandler> bound = new LinkedHashMap<>();
    for (Method handler : handlers) {
      bound.put(
          bind(bean, handler, false),
          ListenerScanner.annotationOf(handler, EscrowHandler.class).orElseThrow());
    }

    return new TypeDispatcher(bound, type, converter);
  }
}
