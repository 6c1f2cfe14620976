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

/** Consumers whose messages are acknowledged one by one, in any order. Thread-safe. */
abstract class ListeningService extends Service<Connection> implements ConsumerBase {

  private final Payloads payloads;
  private final int batch;
  private final Map<String, Subscription> subscriptions = new LinkedHashMap<>();
  private final Map<String, Listening> active = new LinkedHashMap<>();

  /** What an application wants of a topic, and does with it. */
  private record Subscription(Selection selection, Work work) {}

  /** Works on deliveries, and settles them now or later. */
  interface Work {

    /** Deliveries of one call. */
    void on(List<Delivery> deliveries, Settling settling);

    /** Waits for those that are settled later. */
    default void awaitSettled() {}
  }

  /** Settles deliveries as a listener says. */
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

  /** One listener for a topic: another one takes its place. */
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
    // Who may not consume hears it here, and not only in the log.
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
