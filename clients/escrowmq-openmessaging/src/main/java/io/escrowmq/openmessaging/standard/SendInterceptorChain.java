package io.escrowmq.openmessaging.standard;

import io.openmessaging.interceptor.Context;
import io.openmessaging.interceptor.ProducerInterceptor;
import io.openmessaging.message.Message;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the interceptors of one send operation. An interceptor that throws before the send aborts
 * the send.
 */
final class SendInterceptorChain {

  private static final Logger log = LoggerFactory.getLogger(SendInterceptorChain.class);

  private final List<ProducerInterceptor> interceptors;
  private final List<Message> messages;
  private final List<Context> contexts;

  /** Calls {@code preSend} for each message. */
  SendInterceptorChain(List<ProducerInterceptor> all, List<Message> messages) {
    this.interceptors = List.copyOf(all);
    this.messages = List.copyOf(messages);
    this.contexts =
        Stream.<Context>generate(InterceptorContext::new).limit(messages.size()).toList();
    for (int i = 0; i < messages.size(); i++) {
      for (ProducerInterceptor each : interceptors) {
        each.preSend(messages.get(i), contexts.get(i));
      }
    }
  }

  /**
   * Calls {@code postSend} for each message. Failures are only logged, because the send cannot be
   * undone.
   */
  void sent() {
    for (int i = 0; i < messages.size(); i++) {
      for (ProducerInterceptor each : interceptors) {
        try {
          each.postSend(messages.get(i), contexts.get(i));
        } catch (RuntimeException e) {
          log.warn("An interceptor failed after its message was sent", e);
        }
      }
    }
  }
}
