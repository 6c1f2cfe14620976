package io.escrowmq.spring.internal.listening;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.messages.ListenerMethodFactory;
import java.lang.reflect.Method;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.util.ClassUtils;

/**
 * Refuses an application's own method factory if its converter bypasses the checks of payloads. A
 * factory does not expose its converter, so the check passes it a message without an amount.
 */
public final class MethodFactoryCheck {
  private static final Logger log = LoggerFactory.getLogger(MethodFactoryCheck.class);

  /** The payload and the receiver of the message. */
  public static final class Sample {
    public long cents;

    public boolean receive(Sample payload) {
      return payload.cents == 0;
    }
  }

  private MethodFactoryCheck() {}

  static void requireVerifying(MessageHandlerMethodFactory methods) {
    if (!(methods instanceof ListenerMethodFactory) && acceptsAbsentAmount(methods)) {
      throw new SetupException(
          "The application's MessageHandlerMethodFactory reads an absent number of a JSON payload as 0",
          "Give it the converter EscrowBeans.payloadConverter(ownConverters, jsonConverter), or remove the bean.");
    }
  }

  private static boolean acceptsAbsentAmount(MessageHandlerMethodFactory methods) {
    Method receive = ClassUtils.getMethod(Sample.class, "receive", Sample.class);
    try {
      return Boolean.TRUE.equals(
          methods
              .createInvocableHandlerMethod(new Sample(), receive)
              .invoke(new GenericMessage<>("{}".getBytes(UTF_8))));
    } catch (Exception e) { // any exception of the application's converter
      log.debug("The application's method factory refuses a payload without its amount", e);
      return false;
    }
  }
}
