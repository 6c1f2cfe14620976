package io.escrowmq.spring;

import java.util.List;
import org.apache.rocketmq.common.message.MessageExt;
import org.jspecify.annotations.Nullable;

/**
 * Like {@link ReceiveInterceptor}, but with the official client's message type. An application that
 * accesses the messages needs {@code escrowmq-client}. Beans of this type wrap all {@code
 * ReceiveInterceptor} beans. Thread-safe.
 */
@FunctionalInterface
public interface ListenerInterceptor {

  /** The next interceptor, or the listener. */
  @FunctionalInterface
  interface Call {

    /** Returns the result of the listener method, and rethrows its exceptions. */
    @Nullable Object proceed() throws Exception;
  }

  /**
   * Wraps a call of the listener.
   *
   * @param messages one message, or the messages of a batch
   * @return the result of the method. If the interceptor does not proceed, the messages count as
   *     processed
   */
  @Nullable Object around(String group, List<MessageExt> messages, Call call) throws Exception;
}
