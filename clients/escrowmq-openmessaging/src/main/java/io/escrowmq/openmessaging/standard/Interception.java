package io.escrowmq.openmessaging.standard;

import io.openmessaging.interceptor.Context;
import io.openmessaging.interceptor.ProducerInterceptor;
import io.openmessaging.message.Message;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The interceptors of one send operation. One that fails before the message is sent stops it. */
final class Interception {

  private static final Logger log = LoggerFactory.getLogger(Interception.class);

  private final List<ProducerInterceptor> interceptors;
  private final List<Message> messages;
  private final List<Context> contexts;

  /** Calls them for messages that are going to be sent. */
  Interception(List<ProducerInterceptor> all, List<Message> messages) {
    this.interceptors = List.copyOf(all);
    this.messages = List.copyOf(messages);
    this.contexts = Stream.<Context>generate(Attributes::new).limit(messages.size()).toList();
    for (int i = 0; i < messages.size(); i++) {
      for (ProducerInterceptor each : interceptors) {
        each.preSend(messages.get(i), contexts.get(i));
      }
    }
  }

  /** Calls them for the same messages after they were sent; that cannot be undone any more. */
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
