package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.LeasedDelivery;
import io.escrowmq.openmessaging.core.ListenerDispatcher;
import io.escrowmq.openmessaging.core.PopReceiver;
import io.openmessaging.api.Action;
import io.openmessaging.api.ConsumerBase;
import io.openmessaging.api.MessageSelector;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The base class of consumers whose messages are acknowledged individually, in any order.
 * Thread-safe.
 */
abstract class ListenerConsumerBase extends PubSubClientBase<DriverConnection>
    implements ConsumerBase {

  private final DriverPayloadCodec driverPayloadCodec;
  private final int batch;
  private final Map<String, Subscription> subscriptions = new LinkedHashMap<>();
  private final Map<String, ListenerDispatcher> active = new LinkedHashMap<>();

  /** The filter and the handler of one topic. */
  private record Subscription(SubscriptionFilter filter, DeliveryHandler deliveryHandler) {}

  /** Processes deliveries, and settles them immediately or later. */
  interface DeliveryHandler {

    /** Processes the deliveries of one listener call. */
    void handle(List<LeasedDelivery> deliveries);

    /** Waits for deliveries that are settled asynchronously. */
    default void awaitSettled() {}
  }

  /** Acknowledges or retries deliveries, depending on the listener's result. */
  static void settle(List<LeasedDelivery> deliveries, @Nullable Action action) {
    if (action == Action.CommitMessage) {
      LeasedDelivery.acknowledge(deliveries);
    } else {
      deliveries.forEach(LeasedDelivery::retryLater);
    }
  }

  ListenerConsumerBase(DriverSettings settings, DriverPayloadCodec driverPayloadCodec, int batch) {
    super(settings);
    this.driverPayloadCodec = driverPayloadCodec;
    this.batch = batch;
  }

  final DriverPayloadCodec driverPayloadCodec() {
    return driverPayloadCodec;
  }

  @Override
  final synchronized DriverConnection open() {
    DriverConnection opening = DriverConnection.open(settings(), driverCredentials());
    try {
      subscriptions.forEach(
          (topic, subscription) -> active.put(topic, startListening(opening, topic, subscription)));
      return opening;
    } catch (DriverException e) {
      close(opening);
      throw e;
    }
  }

  @Override
  final void close(DriverConnection closing) {
    List<ListenerDispatcher> ending;
    List<Subscription> ended;
    synchronized (this) {
      ended = List.copyOf(subscriptions.values());
      ending = List.copyOf(active.values());
      active.clear();
    }
    ending.forEach(ListenerDispatcher::close);
    ended.forEach(each -> each.deliveryHandler().awaitSettled());
    closing.close();
  }

  /** Sets the listener of a topic, replacing any previous listener. */
  final void listen(
      String topic, @Nullable MessageSelector selector, DeliveryHandler deliveryHandler) {
    PubSubExceptions.run(() -> {
      Subscription subscription =
          new Subscription(FilterExpressions.of(topic, selector), deliveryHandler);
      @Nullable ListenerDispatcher replaced;
      synchronized (this) {
        DriverConnection open = runningOrNull();
        ListenerDispatcher begun = open == null ? null : startListening(open, topic, subscription);
        subscriptions.put(topic, subscription);
        replaced = begun == null ? null : active.put(topic, begun);
      }
      if (replaced != null) {
        replaced.close();
      }
    });
  }

  @Override
  public final void unsubscribe(String topic) {
    ListenerDispatcher ended;
    synchronized (this) {
      subscriptions.remove(topic);
      ended = active.remove(topic);
    }
    if (ended != null) {
      ended.close();
    }
  }

  private ListenerDispatcher startListening(
      DriverConnection open, String topic, Subscription subscription) {
    // Check the group at once, so that a consumer without permission gets an exception here, rather
    // than only a log entry later.
    open.ensureConsumerGroup(topic);
    return ListenerDispatcher.start(
        new PopReceiver(open, topic, subscription::filter),
        topic,
        batch,
        subscription.deliveryHandler()::handle);
  }
}
