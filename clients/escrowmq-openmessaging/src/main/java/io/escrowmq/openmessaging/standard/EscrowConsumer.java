package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.Delivery;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Listening;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Receiver;
import io.escrowmq.openmessaging.core.Signer;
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

/**
 * Receives messages of one queue, through a listener or by polling. Thread-safe.
 */
final class EscrowConsumer extends Service<EscrowConsumer.Running> implements Consumer {

  private final DriverSettings settings;
  private final QueueNames names;
  private final List<ConsumerInterceptor> interceptors = new CopyOnWriteArrayList<>();
  private volatile @Nullable Binding binding;

  /**
   * The resources of a started consumer.
   */
  record Running(Connection connection, MessageMapping mapping, QueueRules rules) {}

  /**
   * A bound queue and its listener.
   * @param calls null for a consumer that polls
   * @param active null while the consumer is not running
   */
  private record Binding(String queue, @Nullable ListenerCalls calls, @Nullable Active active) {}

  /**
   * The receiver of a binding while the consumer runs, and its listener's dispatcher, if any.
   */
  private record Active(Receiver receiver, @Nullable Listening listening) {

    void end() {
      if (listening == null) {
        receiver.close();
      } else {
        listening.close();
      }
    }
  }

  EscrowConsumer(DriverSettings settings, QueueNames names) {
    this.settings = settings;
    this.names = names;
  }

  @Override
  synchronized Running open() {
    Connection connection = Connection.open(settings, new Signer(settings));
    Running starting =
        new Running(connection, new MessageMapping(names, connection), new QueueRules(connection));
    boolean complete = false;
    try {
      Binding wanted = binding;
      if (wanted != null) {
        binding = activated(wanted, starting);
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
  void close(Running ending) {
    Binding ended = binding;
    if (ended != null && ended.active() != null) {
      ended.active().end();
      binding = new Binding(ended.queue(), ended.calls(), null);
    }
    ending.connection().close();
  }

  @Override
  Connection connection() {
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
    bind(queue, ListenerCalls.of(listener, interceptors));
  }

  @Override
  public void bindQueue(String queue, BatchMessageListener listener) {
    bind(queue, ListenerCalls.of(listener, interceptors));
  }

  private synchronized void bind(String queue, @Nullable ListenerCalls calls) {
    Errors.run(() -> {
      Binding before = binding;
      if (before != null) {
        throw new DriverException(
            Problem.BAD_REQUEST,
            "the consumer is bound to "
                + before.queue()
                + " already: call unbindQueue first, or create another consumer");
      }
      Binding wanted = new Binding(names.queue(names.topic(queue)), calls, null);
      Running now = now();
      binding = now == null ? wanted : activated(wanted, now);
    });
  }

  @Override
  public void unbindQueue(String queue) {
    Errors.run(() -> {
      Binding ended = binding;
      if (ended == null || !ended.queue().equals(names.queue(names.topic(queue)))) {
        throw new DriverException(
            Problem.BAD_REQUEST, "the consumer is not bound to " + queue + ": see getBindQueue()");
      }
      binding = null;
      if (ended.active() != null) {
        ended.active().end();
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
    Errors.run(() -> listening().suspend(Math.max(0, timeoutMs)));
  }

  @Override
  public void resume() {
    Errors.run(() -> {
      if (!listening().isSuspended()) {
        throw new DriverException(
            Problem.BAD_REQUEST, "the consumer is not suspended: there is nothing to resume");
      }
      listening().resume();
    });
  }

  @Override
  public boolean isSuspended() {
    Binding now = binding;
    Listening listening = now == null || now.active() == null ? null : now.active().listening();
    return listening != null && listening.isSuspended();
  }

  @Override
  public @Nullable Message receive(long timeoutMs) {
    List<Message> received = receive(1, timeoutMs);
    return received.isEmpty() ? null : received.get(0);
  }

  @Override
  public List<Message> batchReceive(long timeoutMs) {
    return receive(Receiver.MOST_AT_ONCE, timeoutMs);
  }

  @Override
  public void ack(MessageReceipt receipt) {
    Errors.run(() -> Receipt.acknowledge(Collections.singletonList(receipt)));
  }

  private List<Message> receive(int max, long timeoutMs) {
    return Errors.translated(() -> {
      MessageMapping mapping = running().mapping();
      Active active = active();
      if (active.listening() != null) {
        throw new DriverException(
            Problem.BAD_REQUEST,
            "the consumer has a listener, which receives the messages: to poll, bind the" + " queue without a listener");
      }
      long end =
          System.nanoTime()
              + TimeUnit.MILLISECONDS.toNanos(Math.min(timeoutMs, Receiver.LONGEST_WAIT_MS));
      List<Delivery> found;
      List<Message> messages;
      do {
        long leftMs = TimeUnit.NANOSECONDS.toMillis(end - System.nanoTime());
        found = active.receiver().receive(max, Math.max(0, leftMs));
        messages = mapping.received(found);
      } while (messages.isEmpty() && !found.isEmpty());
      return messages;
    });
  }

  /**
   * Starts receiving. Fails if the queue does not exist.
   */
  private Binding activated(Binding wanted, Running now) {
    String topic = names.topic(wanted.queue());
    String id = settings.consumerId().isEmpty() ? DriverSettings.COMMON_ID : settings.consumerId();
    now.connection().partitions(topic);
    // A consumer without permission gets an exception here, rather than only a log entry later.
    now.connection().introduce(topic, id);
    Receiver receiver =
        new Receiver(
            now.connection(),
            new Receiver.Subscription(
                id, topic, () -> now.rules().filter(topic), settings.ackTimeoutMs()));
    ListenerCalls calls = wanted.calls();
    if (calls == null) {
      return new Binding(wanted.queue(), null, new Active(receiver, null));
    }
    Listening.Manner manner =
        new Listening.Manner(
            wanted.queue(), settings.concurrency(), calls.batch(), settings.retryDelayMs());
    Listening listening =
        Listening.start(receiver, manner, batch -> calls.accept(now.mapping().received(batch)));
    return new Binding(wanted.queue(), calls, new Active(receiver, listening));
  }

  private Listening listening() {
    Listening listening = active().listening();
    if (listening == null) {
      throw new DriverException(
          Problem.BAD_REQUEST,
          "the consumer has no listener to suspend: it receives messages only when it polls");
    }
    return listening;
  }

  private Active active() {
    running();
    Binding now = binding;
    if (now == null || now.active() == null) {
      throw new DriverException(
          Problem.BAD_REQUEST, "the consumer is bound to no queue: call bindQueue first");
    }
    return now.active();
  }
}
