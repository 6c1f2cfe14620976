package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.Received;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.Group;
import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Fetched;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Selection;
import io.openmessaging.api.MessageSelector;
import io.openmessaging.api.order.ConsumeOrderContext;
import io.openmessaging.api.order.GenericMessageOrderListener;
import io.openmessaging.api.order.MessageOrderListener;
import io.openmessaging.api.order.OrderAction;
import io.openmessaging.api.order.OrderConsumer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the messages of each partition in order. A failed message is retried, and blocks the messages after it. The consumers of a group share the partitions. Thread-safe.
 */
final class EscrowOrderConsumer extends Service<Connection> implements OrderConsumer {

  private static final Logger log = LoggerFactory.getLogger(EscrowOrderConsumer.class);

  private static final int LONGEST_PAUSE_MS = 30_000;

  private final Payloads payloads;
  private final Map<String, Subscription> subscriptions = new ConcurrentHashMap<>();

  /**
   * The light client's subscription to all topics. Guarded by this object.
   */
  private io.escrowmq.light.@Nullable Subscription listening;

  private record Subscription(Selection selection, Function<Fetched, OrderAction> listener) {}

  EscrowOrderConsumer(DriverSettings settings, Payloads payloads) {
    super(settings);
    this.payloads = payloads;
  }

  @Override
  synchronized Connection open() {
    Connection opening = Connection.open(settings(), signer());
    try {
      subscriptions.keySet().forEach(topic -> opening.introduce(topic, settings().consumerId()));
      begin(opening);
      return opening;
    } catch (DriverException e) {
      opening.close();
      throw e;
    }
  }

  @Override
  void close(Connection ending) {
    listening = null;
    ending.close();
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, MessageOrderListener listener) {
    subscribe(topic, Selections.of(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, MessageOrderListener listener) {
    subscribe(topic, Selections.of(selector), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericMessageOrderListener<T> listener) {
    subscribe(topic, Selections.of(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, GenericMessageOrderListener<T> listener) {
    subscribe(topic, Selections.of(selector), listener);
  }

  private void subscribe(String topic, Selection selection, MessageOrderListener listener) {
    listen(
        topic,
        selection,
        message -> listener.consume(MessageMapping.received(message), new ConsumeOrderContext()));
  }

  private <T> void subscribe(
      String topic, Selection selection, GenericMessageOrderListener<T> listener) {
    listen(
        topic,
        selection,
        message ->
            listener.consume(
                MessageMapping.received(message, payloads, listener.payloadClass()),
                new ConsumeOrderContext()));
  }

  private synchronized void listen(
      String topic, Selection selection, Function<Fetched, OrderAction> listener) {
    Errors.run(() -> {
      if (topic == null || topic.isBlank()) {
        throw new DriverException(Problem.BAD_REQUEST, "the name of the topic is missing");
      }
      Connection now = now();
      if (now != null) {
        now.introduce(topic, settings().consumerId());
      }
      subscriptions.put(topic, new Subscription(selection, listener));
      change();
    });
  }

  @Override
  public synchronized void unsubscribe(String topic) {
    subscriptions.remove(topic);
    change();
  }

  /**
   * Replaces the light client's subscription. Does not wait for the old one to close, because a listener may be the caller.
   */
  private void change() {
    Connection now = now();
    io.escrowmq.light.Subscription former = listening;
    listening = null;
    if (former != null) {
      Wire.beginToClose(former);
      new Thread(former::close, "openmessaging-unsubscribing").start();
    }
    if (now != null) {
      begin(now);
    }
  }

  private void begin(Connection connection) {
    if (!subscriptions.isEmpty()) {
      var selections =
          subscriptions.entrySet().stream()
              .map(it -> it.getValue().selection().of(it.getKey()))
              .toList();
      Verdict again =
          Verdict.retryAfter(
              Duration.ofMillis(Math.min(LONGEST_PAUSE_MS, settings().retryDelayMs())));
      listening =
          connection
              .client()
              .listen(
                  Wire.listening(new Group(settings().consumerId(), Group.Manner.PULL, selections))
                      .ordered()
                      .concurrency(settings().concurrency())
                      .onFailure((message, failure) -> failed(message, failure, again)),
                  this::deliver);
    }
  }

  private void deliver(Received message) throws NotNow {
    Subscription subscription = subscriptions.get(message.topic());
    // If the topic was just unsubscribed, the partition's next owner receives the message.
    if (subscription == null
        || subscription.listener().apply(Fetched.of(message)) != OrderAction.Success) {
      throw new NotNow();
    }
  }

  private static Verdict failed(Received message, Throwable failure, Verdict again) {
    if (!(failure instanceof NotNow)) {
      log.warn(
          "The listener failed on {}; the message is retried, and later messages of its" + " partition wait", message, failure);
    }
    return again;
  }

  /**
   * Requests a retry of the message without logging a failure.
   */
  private static final class NotNow extends Exception {
    private static final long serialVersionUID = 1L;
  }
}
