package io.escrowmq.spring;

import java.util.AbstractList;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.rocketmq.common.message.MessageExt;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ReceiveInterceptor} that gets the official client's messages. An application that looks
 * at them needs {@code escrowmq-client}.
 */
@FunctionalInterface
public interface ListenerInterceptor extends ReceiveInterceptor {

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

  @Override
  @SuppressWarnings(
      "FunctionalInterfaceMethodChanged") // one kind of bean, and one order among them
  default @Nullable Object intercept(
      String group, List<IncomingMessage> messages, Callable<@Nullable Object> listener)
      throws Exception {
    List<MessageExt> whenLookedAt =
        new AbstractList<>() {
          @Override
          public MessageExt get(int index) {
            return messages.get(index).official().message();
          }

          @Override
          public int size() {
            return messages.size();
          }
        };
    return around(group, whenLookedAt, listener::call);
  }
}
