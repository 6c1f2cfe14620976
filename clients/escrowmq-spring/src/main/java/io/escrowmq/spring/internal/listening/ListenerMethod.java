package io.escrowmq.spring.internal.listening;

import io.escrowmq.spring.IncomingMessage;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The application's code that processes a listener's messages. Thread-safe. */
interface ListenerMethod {

  /**
   * Returns the result of the method, and rethrows its exceptions.
   *
   * @param messages exactly one, unless the method is a batch listener
   */
  @Nullable Object call(List<IncomingMessage> messages) throws Exception;

  /** Returns the index of the message's method among those of the listener; throws if none fits. */
  default int handlerIndexOf(IncomingMessage message) {
    return 0;
  }
}
