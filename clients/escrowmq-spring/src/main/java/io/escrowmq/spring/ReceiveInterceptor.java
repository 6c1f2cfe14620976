package io.escrowmq.spring;

import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Wraps every call of a listener, outside its transaction, for example to set thread-local state
 * such as the tenant. Saga commands are wrapped too, but cannot be skipped. All beans of this type
 * are applied, in their order. Thread-safe.
 */
@FunctionalInterface
public interface ReceiveInterceptor {

  /**
   * Wraps a call of the listener.
   *
   * @param messages one message, or the messages of a batch
   * @param listener calls the next interceptor or the listener method, and rethrows its exceptions
   * @return the result of the method. If the interceptor does not call the listener, the messages
   *     count as processed
   */
  @Nullable Object intercept(
      String group, List<IncomingMessage> messages, Callable<@Nullable Object> listener)
      throws Exception;
}
