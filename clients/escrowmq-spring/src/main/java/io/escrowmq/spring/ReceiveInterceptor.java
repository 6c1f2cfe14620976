package io.escrowmq.spring;

import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Stands around every call of a listener, outside its transaction: for what a thread has to know,
 * such as the tenant. All beans of this type are asked, in their order. Thread-safe.
 */
@FunctionalInterface
public interface ReceiveInterceptor {

  /**
   * Has the listener called.
   *
   * @param messages one, or those of a batch
   * @param listener the next interceptor, or the listener; passes on what that throws
   * @return what the method returns. Whoever does not call it has the messages count as worked on
   */
  @Nullable Object intercept(
      String group, List<IncomingMessage> messages, Callable<@Nullable Object> listener)
      throws Exception;
}
