package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.PopReceiver;
import io.openmessaging.consumer.BatchMessageListener;
import io.openmessaging.consumer.MessageListener;
import io.openmessaging.consumer.MessageReceipt;
import io.openmessaging.interceptor.ConsumerInterceptor;
import io.openmessaging.interceptor.Context;
import io.openmessaging.message.Message;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Calls a listener, with the consumer's interceptors before and after.
 *
 * @param batch the maximum number of messages per call
 * @param listener passes the messages to the application's listener, with a context that
 *     acknowledges them
 */
record InterceptedListener(
    int batch, Consumer<List<Message>> listener, List<ConsumerInterceptor> interceptors) {

  static InterceptedListener of(MessageListener listener, List<ConsumerInterceptor> interceptors) {
    return new InterceptedListener(
        1,
        messages -> {
          Message message = messages.get(0);
          listener.onReceived(message, () -> acknowledge(List.of(message.getMessageReceipt())));
        },
        interceptors);
  }

  static InterceptedListener of(
      BatchMessageListener listener, List<ConsumerInterceptor> interceptors) {
    return new InterceptedListener(
        PopReceiver.MAX_BATCH_SIZE,
        messages -> listener.onReceived(messages, new BatchContext(messages)),
        interceptors);
  }

  /** Calls the listener, unless the list is empty because all messages have expired. */
  void accept(List<Message> messages) {
    if (messages.isEmpty()) {
      return;
    }
    List<ConsumerInterceptor> all = List.copyOf(interceptors);
    List<Context> contexts =
        Stream.<Context>generate(InterceptorContext::new).limit(messages.size()).toList();
    for (int i = 0; i < messages.size(); i++) {
      for (ConsumerInterceptor each : all) {
        each.preReceive(messages.get(i), contexts.get(i));
      }
    }
    listener.accept(messages);
    for (int i = 0; i < messages.size(); i++) {
      for (ConsumerInterceptor each : all) {
        each.postReceive(messages.get(i), contexts.get(i));
      }
    }
  }

  private static void acknowledge(List<MessageReceipt> receipts) {
    StandardExceptions.run(() -> EscrowMessageReceipt.acknowledge(receipts));
  }

  /** Acknowledges some or all messages of a batch. */
  private record BatchContext(List<Message> messages) implements BatchMessageListener.Context {

    @Override
    public void success(MessageReceipt... receipts) {
      acknowledge(Arrays.asList(receipts));
    }

    @Override
    public void ack() {
      acknowledge(messages.stream().map(Message::getMessageReceipt).toList());
    }
  }
}
