package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverCredentials;
import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.escrowmq.openmessaging.core.ListenerDispatcher;
import io.escrowmq.openmessaging.core.PopReceiver;
import io.openmessaging.consumer.BatchMessageListener;
import io.openmessaging.consumer.Consumer;
import io.openmessaging.consumer.MessageListener;
import io.openmessaging.consumer.MessageReceipt;
import io.openmessaging.interceptor.ConsumerInterceptor;
import io.openmessaging.message.Message;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Receives messages of one queue, through a listener or by polling. Thread-safe. */
final class EscrowConsumer extends StandardClientBase<EscrowConsumer.ConsumerResources>
    implements Consumer {

  private final DriverSettings settings;
  private final QueueNames names;
  private final List<ConsumerInterceptor> interceptors = new CopyOnWriteArrayList<>();
  private volatile @Nullable Binding binding;

  /** The resources of a started consumer. */
  record ConsumerResources(
      DriverConnection connection, MessageMapping mapping, QueueRulesCache rules) {}

  /**
   * A bound queue and its listener.
   *
   * @param calls null for a consumer that polls
   * @param activeBinding null while the consumer is not running
   */
  private record Binding(
      String queue, @Nullable InterceptedListener calls, @Nullable ActiveBinding activeBinding) {}

  /** The receiver of a binding while the consumer runs, and its listener's dispatcher, if any. */
  private record ActiveBinding(
      PopReceiver receiver, @Nullable ListenerDispatcher listenerDispatcher) {

    void end() {
      if (listenerDispatcher == null) {
        receiver.close();
      } else {
        listenerDispatcher.close();
      }
    }
  }

  EscrowConsumer(DriverSettings settings, QueueNames names) {
    this.settings = settings;
    this.names = names;
  }

  @Override
  synchronized ConsumerResources open() {
    DriverConnection connection = DriverConnection.open(settings, new DriverCredentials(settings));
    ConsumerResources starting =
        new ConsumerResources(
            connection, new MessageMapping(names, connection), new QueueRulesCache(connection));
    boolean complete = false;
    try {
      Binding wanted = binding;
      if (wanted != null) {
        binding = activate(wanted, starting);
      }
      complete = true;
      return starting;
    } finally {
      if (!complete) {
        connection.close();
      }
    }
  }

  @Override
  void close(ConsumerResources ending) {
    Binding ended = binding;
    if (ended != null && ended.activeBinding() != null) {
      ended.activeBinding().end();
      binding = new Binding(ended.queue(), ended.calls(), null);
    }
    ending.connection().close();
  }

  @Override
  DriverConnection connection() {
    return running().connection();
  }

  @Override
  QueueNames names() {
    return names;
  }

  @Override
  public void bindQueue(String queue) {
    bind(queue, null);
  }

  @Override
  public void bindQueue(String queue, MessageListener listener) {
    bind(queue, InterceptedListener.of(listener, interceptors));
  }

  @Override
  public void bindQueue(String queue, BatchMessageListener listener) {
    bind(queue, InterceptedListener.of(listener, interceptors));
  }

  private synchronized void bind(String queue, @Nullable InterceptedListener calls) {
    StandardExceptions.run(() -> {
      Binding before = binding;
      if (before != null) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "the consumer is bound to "
                + before.queue()
                + " already: call unbindQueue first, or create another consumer");
      }
      Binding wanted = new Binding(names.queue(names.topic(queue)), calls, null);
      ConsumerResources now = runningOrNull();
      binding = now == null ? wanted : activate(wanted, now);
    });
  }

  @Override
  public void unbindQueue(String queue) {
    StandardExceptions.run(() -> {
      Binding ended = binding;
      if (ended == null || !ended.queue().equals(names.queue(names.topic(queue)))) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "the consumer is not bound to " + queue + ": see getBindQueue()");
      }
      binding = null;
      if (ended.activeBinding() != null) {
        ended.activeBinding().end();
      }
    });
  }

  @Override
  public boolean isBindQueue() {
    return binding != null;
  }

  @Override
  public @Nullable String getBindQueue() {
    Binding now = binding;
    return now == null ? null : now.queue();
  }

  @Override
  public void addInterceptor(ConsumerInterceptor interceptor) {
    interceptors.add(interceptor);
  }

  @Override
  public void removeInterceptor(ConsumerInterceptor interceptor) {
    interceptors.remove(interceptor);
  }

  @Override
  public void suspend() {
    suspend(0);
  }

  @Override
  public void suspend(long timeoutMs) {
    StandardExceptions.run(() -> listenerDispatcher().suspend(Math.max(0, timeoutMs)));
  }

  @Override
  public void resume() {
    StandardExceptions.run(() -> {
      if (!listenerDispatcher().isSuspended()) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "the consumer is not suspended: there is nothing to resume");
      }
      listenerDispatcher().resume();
    });
  }

  @Override
  public boolean isSuspended() {
    Binding now = binding;
    ListenerDispatcher listenerDispatcher =
        now == null || now.activeBinding() == null
            ? null
            : now.activeBinding().listenerDispatcher();
    return listenerDispatcher != null && listenerDispatcher.isSuspended();
  }

  @Override
  public @Nullable Message receive(long timeoutMs) {
    List<Message> received = receive(1, timeoutMs);
    return received.isEmpty() ? null : received.get(0);
  }

  @Override
  public List<Message> batchReceive(long timeoutMs) {
    return receive(PopReceiver.MAX_BATCH_SIZE, timeoutMs);
  }

  @Override
  public void ack(MessageReceipt receipt) {
    StandardExceptions.run(
        () -> EscrowMessageReceipt.acknowledge(Collections.singletonList(receipt)));
  }

  private List<Message> receive(int max, long timeoutMs) {
    return StandardExceptions.translated(() -> {
      MessageMapping mapping = running().mapping();
      ActiveBinding activeBinding = activeBinding();
      if (activeBinding.listenerDispatcher() != null) {
        throw new DriverException(
            DriverErrorCode.BAD_REQUEST,
            "the consumer has a listener, which receives the messages: to poll, bind the"
                + " queue without a listener");
      }
      long end =
          System.nanoTime()
              + TimeUnit.MILLISECONDS.toNanos(Math.min(timeoutMs, PopReceiver.MAX_WAIT_MS));
      List<LeasedDelivery> found;
      List<Message> messages;
      do {
        long leftMs = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
        found = activeBinding.receiver().receive(max, Math.max(0, leftMs));
        messages = mapping.received(found);
      } while (messages.isEmpty() && !found.isEmpty());
      return messages;
    });
  }

  /** Starts receiving. Fails if the queue does not exist. */
  private Binding activate(Binding wanted, ConsumerResources now) {
    String topic = names.topic(wanted.queue());

    now.connection().partitions(topic);
    // Check the group at once, so that a consumer without permission gets an exception here, rather
    // than only a log entry later.
    now.connection().ensureConsumerGroup(topic);
    PopReceiver receiver =
        new PopReceiver(now.connection(), topic, () -> now.rules().filter(topic));
    InterceptedListener calls = wanted.calls();
    if (calls == null) {
      return new Binding(wanted.queue(), null, new ActiveBinding(receiver, null));
    }

    ListenerDispatcher listenerDispatcher =
        ListenerDispatcher.start(
            receiver,
            wanted.queue(),
            calls.batch(),
            batch -> calls.accept(now.mapping().received(batch)));
    return new Binding(wanted.queue(), calls, new ActiveBinding(receiver, listenerDispatcher));
  }

  private ListenerDispatcher listenerDispatcher() {
    ListenerDispatcher listenerDispatcher = activeBinding().listenerDispatcher();
    if (listenerDispatcher == null) {
      throw new DriverException(
          DriverErrorCode.BAD_REQUEST,
          "the consumer has no listener to suspend: it receives messages only when it polls");
    }
    return listenerDispatcher;
  }

  private ActiveBinding activeBinding() {
    running();
    Binding now = binding;
    if (now == null || now.activeBinding() == null) {
      throw new DriverException(
          DriverErrorCode.BAD_REQUEST,
          "the consumer is not bound to a queue: call bindQueue first");
    }
    return now.activeBinding();
  }
}
