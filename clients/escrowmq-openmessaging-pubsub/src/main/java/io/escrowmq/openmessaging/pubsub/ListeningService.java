package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.openmessaging.core.Connection;
import io.escrowmq.openmessaging.core.Delivery;
import io.escrowmq.openmessaging.core.DriverException;
import io.escrowmq.openmessaging.core.DriverSettings;
import io.escrowmq.openmessaging.core.Listening;
import io.escrowmq.openmessaging.core.Problem;
import io.escrowmq.openmessaging.core.Receiver;
import io.escrowmq.openmessaging.core.Selection;
import io.openmessaging.api.Action;
import io.openmessaging.api.ConsumerBase;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The base class of consumers whose messages are acknowledged individually, in any order. Thread-safe.
 */
abstract class ListeningService extends Service<Connection> implements ConsumerBase {

  private final Payloads payloads;
  private final int batch;
  private final Map<String, Subscription> subscriptions = new LinkedHashMap<>();
  private final Map<String, Listening> active = new LinkedHashMap<>();

  /**
   * The filter and the handler of one topic.
   */
  private record Subscription(Selection selection, Work work) {}

  /**
   * Processes deliveries, and settles them immediately or later.
   */
  interface Work {

    /**
     * Processes the deliveries of one listener call.
     */
    void on(List<Delivery> deliveries, Settling settling);

    /**
     * Waits for deliveries that are settled asynchronously.
     */
    default void awaitSettled() {}
  }

  /**
   * Acknowledges or retries deliveries, depending on the listener's result.
   */
  record Settling(int retryDelayMs) {

    void settle(List<Delivery> deliveries, @Nullable Action action) {
      if (action == Action.CommitMessage) {
        Delivery.acknowledge(deliveries);
      } else {
        deliveries.forEach(each -> each.retryLater(retryDelayMs));
      }
    }
  }

  ListeningService(DriverSettings settings, Payloads payloads, int batch) {
    super(settings);
    this.payloads = payloads;
    this.batch = batch;
  }

  final Payloads payloads() {
    return payloads;
  }

  @Override
  final synchronized Connection open() {
    Connection opening = Connection.open(settings(), signer());
    try {
      subscriptions.forEach((topic, wish) -> active.put(topic, begin(opening, topic, wish)));
      return opening;
    } catch (DriverException e) {
      close(opening);
      throw e;
    }
  }

  @Override
  final void close(Connection closing) {
    List<Listening> ending;
    List<Subscription> ended;
    synchronized (this) {
      ended = List.copyOf(subscriptions.values());
      ending = List.copyOf(active.values());
      active.clear();
    }
    ending.forEach(Listening::close);
    ended.forEach(each -> each.work().awaitSettled());
    closing.close();
  }

  /**
   * Sets the listener of a topic, replacing any previous listener.
   */
  final void listen(String topic, Selection selection, Work work) {
    Errors.run(() -> {
      if (topic == null || topic.isBlank()) {
        throw new DriverException(Problem.BAD_REQUEST, "the name of the topic is missing");
      }
      @Nullable Listening replaced;
      synchronized (this) {
        Subscription wish = new Subscription(selection, work);
        Connection open = now();
        Listening begun = open == null ? null : begin(open, topic, wish);
        subscriptions.put(topic, wish);
        replaced = begun == null ? null : active.put(topic, begun);
      }
      if (replaced != null) {
        replaced.close();
      }
    });
  }

  @Override
  public final void unsubscribe(String topic) {
    Listening ended;
    synchronized (this) {
      subscriptions.remove(topic);
      ended = active.remove(topic);
    }
    if (ended != null) {
      ended.close();
    }
  }

  private Listening begin(Connection open, String topic, Subscription wish) {
    // A consumer without permission gets an exception here, rather than only a log entry later.
    open.introduce(topic, settings().consumerId());
    Receiver receiver =
        new Receiver(
            open,
            new Receiver.Subscription(
                settings().consumerId(), topic, wish::selection, settings().ackTimeoutMs()));
    Settling settling = new Settling(settings().retryDelayMs());
    return Listening.start(
        receiver,
        new Listening.Manner(topic, settings().concurrency(), batch, settings().retryDelayMs()),
        deliveries -> wish.work().on(deliveries, settling));
  }
}
