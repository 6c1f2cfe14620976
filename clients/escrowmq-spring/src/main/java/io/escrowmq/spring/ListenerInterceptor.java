package io.escrowmq.spring;

import java.util.List;
import org.apache.rocketmq.common.message.MessageExt;
import org.jspecify.annotations.Nullable;

/**
 * As a {@link ReceiveInterceptor}, with the official client's messages: an application that looks
 * at them needs {@code escrowmq-client}. These stand outside the others. Thread-safe.
 */
@FunctionalInterface
public interface ListenerInterceptor {

  /** The next interceptor, or the listener. */
  @FunctionalInterface
  interface Call {

    /** What the method returns; passes on what it throws. */
    @Nullable Object proceed() throws Exception;
  }

  /**
   * Has the listener called.
   *
   * @param messages one, or those of a batch
   * @return what the method returns. Whoever does not call it has the messages count as worked on
   */
  @Nullable Object around(String group, List<MessageExt> messages, Call call) throws Exception;
}
