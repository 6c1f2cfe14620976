package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.Received;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.FetchedMessage;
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
 * Receives the messages of each partition in order. A failed message is retried, and blocks the
 * messages after it. The consumers of a group share the partitions. Thread-safe.
 */
final class EscrowOrderConsumer extends PubSubClientBase<DriverConnection>
    implements OrderConsumer {

  private static final Logger log = LoggerFactory.getLogger(EscrowOrderConsumer.class);

  private static final int MAX_RETRY_DELAY_MS = 30_000;

  private final DriverPayloadCodec driverPayloadCodec;
  private final Map<String, Subscription> subscriptions = new ConcurrentHashMap<>();

  /** The light client's subscription to all topics. Guarded by this object. */
  private io.escrowmq.light.@Nullable Subscription listening;

  private record Subscription(
      SubscriptionFilter filter, Function<FetchedMessage, OrderAction> listener) {}

  EscrowOrderConsumer(DriverSettings settings, DriverPayloadCodec driverPayloadCodec) {
    super(settings);
    this.driverPayloadCodec = driverPayloadCodec;
  }

  @Override
  synchronized DriverConnection open() {
    DriverConnection opening = DriverConnection.open(settings(), driverCredentials());
    try {
      subscriptions.keySet().forEach(opening::ensureConsumerGroup);
      startListening(opening);
      return opening;
    } catch (DriverException e) {
      opening.close();
      throw e;
    }
  }

  @Override
  void close(DriverConnection ending) {
    listening = null;
    ending.close();
  }

  @Override
  public void subscribe(String topic, @Nullable String tags, MessageOrderListener listener) {
    subscribe(topic, MessageSelector.byTag(tags), listener);
  }

  @Override
  public void subscribe(
      String topic, @Nullable MessageSelector selector, MessageOrderListener listener) {
    listen(
        topic,
        selector,
        message -> listener.consume(MessageMapping.received(message), new ConsumeOrderContext()));
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable String tags, GenericMessageOrderListener<T> listener) {
    subscribe(topic, MessageSelector.byTag(tags), listener);
  }

  @Override
  public <T> void subscribe(
      String topic, @Nullable MessageSelector selector, GenericMessageOrderListener<T> listener) {
    listen(
        topic,
        selector,
        message ->
            listener.consume(
                MessageMapping.received(message, driverPayloadCodec, listener.payloadClass()),
                new ConsumeOrderContext()));
  }

  private synchronized void listen(
      String topic,
      @Nullable MessageSelector selector,
      Function<FetchedMessage, OrderAction> listener) {
    PubSubExceptions.run(() -> {
      SubscriptionFilter filter = FilterExpressions.of(topic, selector);
      DriverConnection now = runningOrNull();
      if (now != null) {
        now.ensureConsumerGroup(topic);
      }
      subscriptions.put(topic, new Subscription(filter, listener));
      resubscribe();
    });
  }

  @Override
  public synchronized void unsubscribe(String topic) {
    subscriptions.remove(topic);
    resubscribe();
  }

  /**
   * Replaces the light client's subscription. Does not wait for the old subscription to close,
   * because closing waits for the listeners, and a listener may be the caller.
   */
  private void resubscribe() {
    DriverConnection now = runningOrNull();
    io.escrowmq.light.Subscription previous = listening;
    listening = null;
    if (previous != null) {
      Wire.beginToClose(previous);
      new Thread(previous::close, "openmessaging-unsubscribing").start();
    }
    if (now != null) {
      startListening(now);
    }
  }

  private void startListening(DriverConnection connection) {
    if (!subscriptions.isEmpty()) {
      var subscriptionFilters = subscriptions.values().stream().map(Subscription::filter).toList();
      Verdict retry =
          Verdict.retryAfter(
              Duration.ofMillis(Math.min(MAX_RETRY_DELAY_MS, settings().retryDelayMs())));
      listening =
          connection
              .client()
              .listen(
                  Wire.inQueueOrder(
                          Wire.listening(
                              new ConsumerGroupSpec(
                                  settings().consumerId(),
                                  ConsumerGroupSpec.ConsumeMode.PULL,
                                  subscriptionFilters)))
                      .concurrency(settings().concurrency())
                      .onFailure((message, failure) -> failed(message, failure, retry)),
                  this::deliver);
    }
  }

  private void deliver(Received message) throws RetryLaterException {
    Subscription subscription = subscriptions.get(message.topic());
    // Throw if the listener asks for a retry, and also if the topic was just unsubscribed: the
    // message then stays unacknowledged, and the partition's next owner receives it.
    if (subscription == null
        || subscription.listener().apply(FetchedMessage.of(message)) != OrderAction.Success) {
      throw new RetryLaterException();
    }
  }

  private static Verdict failed(Received message, Throwable failure, Verdict retry) {
    if (!(failure instanceof RetryLaterException)) {
      log.warn(
          "The listener failed on {}; the message is retried, and later messages of its"
              + " partition wait",
          message,
          failure);
    }
    return retry;
  }

  /** Requests a retry of the message without logging a failure. */
  private static final class RetryLaterException extends Exception {
    private static final long serialVersionUID = 1L;
  }
}
